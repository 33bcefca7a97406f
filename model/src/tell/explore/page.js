// Steps through runs of real handlers. A place is a link: #/VARIANT/SCOPE/RUN/AT, where RUN has a number for each step and AT is how many of
// them have happened; on the tour, /tour follows. Whatever comes is set as text, never as markup.
"use strict";
const element = (id) => document.getElementById(id);
const data = JSON.parse(element("data").textContent);
const make = (name, properties, ...inside) => {
  const made = Object.assign(document.createElement(name), properties);
  made.append(...inside.filter((one) => one != null));
  return made;
};
const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);
const called = (property) => data.called[property] ?? property;
const count = (number, what) => `${number.toLocaleString("en")} ${what}${number === 1 ? "" : "s"}`;

// What the server answers; in a page that was exported, the table or the runs that it has within.
const offline = Boolean(data.table ?? data.recorded);
const ask = data.table ? world(data.table).ask : data.recorded ? recorded(data.recorded) : async (what, { variant, scope, steps, at }, more = "") => {
  const answer = await fetch(`/${what}?variant=${variant}&scope=${scope}&run=${steps.join(".")}&at=${at}${more}`);
  const told = await answer.json();
  if (!answer.ok) throw new Error(told.error);
  return told;
};

// Where the page is and what is there; how often it was asked for a place; what is to be said once the next one is shown.
let here, place, asked = 0, afterwards = null;
// The stop of the tour whose answer has been shown.
let answered = null;
const numbers = (run) => (run ?? "").split(".").filter((step) => step);
const read = () => {
  const [, variant, scope, run, at, tour] = (offline && data.tour && location.hash.length <= 2 ? stopAt(0) : location.hash).split("/");
  const steps = numbers(run);
  return {
    variant: variant || data.first.variant, scope: scope ?? (variant ? "" : data.first.scope), tour: tour === "tour",
    named: run !== undefined && !(tour && !run), steps, at: at ? Math.min(Number(at) || 0, steps.length) : steps.length,
  };
};
const address = ({ variant, scope, tour }, steps, at = steps.length) => `#/${variant}/${scope}/${steps.join(".")}/${at}${tour ? "/tour" : ""}`;
const go = (steps, at) => { location.hash = address(here, steps, at); };
const walk = (at) => go(here.steps, Math.max(0, Math.min(at, here.steps.length)));
const take = (step) => go([...here.steps.slice(0, here.at), step]);

const show = async () => {
  const mine = ++asked, wanted = read();
  document.body.setAttribute("aria-busy", "true");
  try {
    if (!wanted.named) {
      nothing("Searching for the shortest counterexample …", "");
      const { run, turn, ...world } = await ask("open", wanted);
      if (mine === asked) location.replace(address({ ...world, tour: wanted.tour }, numbers(run), wanted.tour ? turn : undefined));
      return;
    }
    const told = await ask("place", wanted);
    if (mine !== asked) return; // Somebody has gone on.
    [here, place] = [wanted, told];
    element("answer").replaceChildren();
    render();
    afterwards?.();
    afterwards = null;
  } catch (error) {
    if (mine === asked) nothing("Nothing to show", `This cannot be shown: ${error.message}.`);
  } finally {
    if (mine === asked) document.body.removeAttribute("aria-busy");
  }
};

// Where there is no run, there is nothing to go through, and nothing to ask.
const reveal = (run) => document.querySelectorAll("nav, .columns").forEach((part) => { part.hidden = !run; });
const nothing = (story, why) => {
  here = null;
  reveal(false);
  element("tour").hidden = true;
  element("about").hidden = false;
  element("source").textContent = "";
  element("story").textContent = story;
  judge([], why);
};

const judge = (broken, otherwise) => {
  const seen = broken.filter((one) => one.seen), proof = broken.filter((one) => !one.seen);
  const reason = ({ name, why, says, ahead }) => {
    // Of a lasso the first line says what goes wrong. Its parts follow, each a heading with indented lines.
    const [first, ...parts] = why.split(/\n(?! )/);
    const part = (text) => {
      const [heading, ...lines] = text.split("\n");
      return make("details", { open: !heading.startsWith("Before the cycle") }, make("summary", {}, heading.replace(/:$/, "")),
        make("ul", {}, ...lines.map((line) => make("li", {}, line.trim()))));
    };
    return make("div", {}, make("p", {}, make("strong", {}, `Violated ${ahead ? "later on" : "here"}: ${called(name)}. `), first, " ", says && make("span", { className: "faint" }, `What must hold: ${says}`)),
      ...parts.map(part));
  };
  element("verdict").className = seen.length ? "broken" : "";
  element("verdict").hidden = !broken.length && !otherwise;
  element("verdict").replaceChildren(...(seen.length ? seen.map(reason) : [make("p", {}, otherwise)]),
    ...proof.map(({ why }) => make("p", { className: "faint" }, `The first step outside the proof: ${why.charAt(0).toLowerCase()}${why.slice(1)}`)));
};

const render = () => {
  reveal(true);
  const { about } = place, asks = guide();
  // A question comes before its answer.
  const steps = asks ? place.steps.slice(0, place.at) : place.steps;
  element("story").textContent = about.story ? capital(about.story) : "This build's rules";
  element("source").textContent = about.subtitle ?? (about.story ? `${here.variant} · seen in: ${about.source}${about.harmless ? ` · harmless: ${about.harmless}` : ""}` : `Scope ${about.scope}: ${about.purpose || about.bounds}`);
  document.title = `${element("story").textContent} – Leasehold`;
  const sound = place.broken.length ? "Only refinement is violated in this state." : `No checked property is violated in this state. ${about.unchecked ?? ""}`;
  judge(place.broken, place.at === 0 ? "Nothing has happened yet." : sound);
  element("where").textContent = asks ? `${count(place.at, "step")} so far` : `${place.at} of ${count(steps.length, "step")}`;
  element("back").disabled = place.at === 0;
  element("forward").disabled = place.at === place.steps.length;
  element("about").hidden = asks;
  element("questions").hidden = asks || Boolean(data.recorded && !about.rule);
  element("steps").replaceChildren(row({ words: "the beginning", more: [] }, 0), ...steps.map((step, at) => row(step, at + 1)));
  draw();
  element("servers").replaceChildren(...place.servers.map(card), ...clocks());
  const chosen = element("property").value;
  element("property").replaceChildren(...about.properties.map(({ name, property }) => make("option", { value: property }, called(name))));
  const wanted = about.properties.find(({ name, property }) => String(property) === chosen) ?? about.properties.find(({ name }) => name === about.falls);
  if (wanted) element("property").value = wanted.property;
  element("setting").textContent = asks ? "" : about.setting.join(" "); // It may name the quorums that a question asks for.
  element("ask-meant").hidden = !about.story;
  links();
};

// The tour's words about the place; whether its question is still open.
const guide = () => {
  const stop = here.tour && data.tour ? data.tour.findIndex(({ variant }) => variant === here.variant) : -1;
  element("tour").hidden = stop < 0;
  element("onward").replaceChildren();
  if (stop < 0) return false;
  answered = answered === stop || place.at === place.steps.length ? stop : null;
  const { title, before, question, answer } = data.tour[stop], asks = answered !== stop, next = data.tour[stop + 1];
  const on = next ? make("button", { onclick: () => tour(stop + 1) }, `Next: ${next.title} →`)
    : offline ? make("p", { className: "faint" }, "That was the tour. For the other bugs, and to take steps of your own, run ", make("code", {}, "cargo run -p model -- explore"), ".")
      : make("button", { onclick: () => element("choose").click() }, "That was the tour. Choose another bug");
  element("tour").replaceChildren(make("p", { className: "faint" }, `Tour, ${stop + 1} of ${data.tour.length}: ${title}`),
    ...(asks ? [make("p", {}, before), make("p", { className: "asked" }, question), make("button", { onclick: () => walk(here.steps.length) }, "Show what would happen")]
      : [make("p", { className: "asked" }, question), make("p", {}, answer)]));
  if (!asks) element("onward").append(on);
  return asks;
};
const stopAt = (stop) => `#/${data.tour[stop].variant}/${data.tour[stop].scope}///tour`;
const tour = (stop) => {
  answered = null;
  location.hash = stopAt(stop);
  scrollTo(0, 0);
};

const links = () => {
  const { variant, scope } = here, path = ["0", ...numbers(place.explorer)].join("/");
  element("links").textContent = place.about.bounds ? `Bounds: ${place.about.bounds}.` : "";
  element("explorer").href = `/stateright?variant=${variant}&scope=${scope}#/steps/${path}`;
  element("explorer").hidden = offline;
};

// Results of a step that the lanes mark.
const votes = (line) => line.startsWith("writes vote ");
const chooses = (line) => line.includes(" is chosen in slot ");

// Results that may be the cause of what follows.
const alarms = (line) => /^server \d+ (forgets |.* run out$)|^the first step outside the proof/.test(line);

// A step of the run. What it chooses or loses, and a new leader, are always shown; its other results only at the current step.
const row = ({ words, more }, at) => {
  const current = at === place.at;
  const shown = more.filter((line) => current || chooses(line) || alarms(line) || line.includes(" is now the leader "));
  const item = make("li", { className: at > place.at ? "ahead" : "" }, make("button", { onclick: () => walk(at) },
    at ? `${at}. ${words}` : capital(words),
    ...shown.map((line) => make("small", { className: chooses(line) ? "chosen" : alarms(line) ? "mark" : "" }, line))));
  if (current) item.setAttribute("aria-current", "step");
  return item;
};

// The lanes beside the words: who sent what to whom, who holds a lease, and who has granted one.
const draw = () => {
  if (!place) return;
  const svg = element("lanes"), rows = [...element("steps").children], lanes = place.bars[0].lease, servers = lanes.length;
  const gap = Math.min(56, Math.max(30, element("run").clientWidth / 12)), width = gap * servers;
  element("run").style.setProperty("--lanes", `${width}px`);
  const x = (server) => gap * (server + 0.5) + 4, y = (at) => rows[at].offsetTop + 17;
  const bottom = rows.at(-1).offsetTop + rows.at(-1).offsetHeight + 6;
  const shapes = [];
  const shape = (name, kind, at, attributes, text) => {
    const made = document.createElementNS("http://www.w3.org/2000/svg", name);
    made.setAttribute("class", at > place.at ? `${kind} ahead` : kind);
    for (const [key, value] of Object.entries(attributes)) made.setAttribute(key, value);
    if (text) made.textContent = text;
    shapes.push(made);
    return made;
  };
  const hatch = shape("pattern", "", 0, { id: "hatch", width: 5, height: 5, patternUnits: "userSpaceOnUse", patternTransform: "rotate(45)" });
  hatch.append(shape("line", "stripe", 0, { x1: 0, y1: 0, x2: 0, y2: 5 }));
  const line = (kind, at, x1, y1, x2, y2) => shape("line", kind, at, { x1, y1, x2, y2 });
  lanes.forEach((_, server) => {
    line("life", 0, x(server), y(0) + 10, x(server), bottom);
    shape("text", "", 0, { x: x(server), y: y(0) + 4 }, `${server}`);
  });
  place.bars.slice(0, rows.length).forEach(({ lease, grant }, at) => {
    const top = at ? y(at) : y(0) + 10, height = (at + 1 < rows.length ? y(at + 1) : bottom) - top;
    lease.forEach((holds, server) => holds && shape("rect", "lease", at, { x: x(server) - 4, y: top, width: 8, height }));
    grant.forEach((to, server) => {
      if (to == null) return;
      shape("rect", "grant", at, { x: x(server) - 4, y: top, width: 8, height });
      shape("path", "rim", at, { d: `M ${x(server) - 4} ${top} v ${height} m 8 0 v ${-height}` });
    });
  });
  place.steps.slice(0, rows.length - 1).forEach(({ kind, server, from, sent, more }, index) => {
    const at = index + 1, to = y(at);
    if (kind === "time") line("tick", at, 2, to, width + 2, to);
    else if (kind === "deliver" || kind === "lose") {
      const begin = sent ? y(sent) : sent === 0 ? y(0) + 10 : to, lost = kind === "lose";
      const long = Math.hypot(x(server) - x(from), to - begin) || 1, share = lost ? 0.6 : 1 - 5 / long;
      const [endX, endY] = [x(from) + (x(server) - x(from)) * share, begin + (to - begin) * share];
      line(lost ? "arrow lost" : "arrow", at, x(from), begin, endX, endY);
      if (lost) shape("path", "cross", at, { d: `M ${endX - 4} ${endY - 4} l 8 8 m 0 -8 l -8 8` });
      else {
        const turn = Math.atan2(to - begin, x(server) - x(from)) * 180 / Math.PI;
        shape("path", "head", at, { d: "M 0 0 l -9 -4 v 8 z", transform: `translate(${x(server)} ${to}) rotate(${turn})` });
      }
    } else if (kind === "crash") shape("path", "cross", at, { d: `M ${x(server) - 6} ${to - 6} l 12 12 m 0 -12 l -12 12` });
    else shape("circle", "dot", at, { cx: x(server), cy: to, r: 4.5 });
    // Below the step, so that they hide no arrowhead.
    if (more.some(chooses)) shape("path", "chosen", at, { d: `M ${x(server) + 12} ${to + 2} l 7 7 l -7 7 l -7 -7 z` });
    if (more.some(votes)) shape("circle", "vote", at, { cx: x(server), cy: to + 9, r: 4 });
  });
  svg.replaceChildren(...shapes.filter((made) => !made.parentNode));
  // The key lists only the marks that this run has.
  const drawn = { crash: place.steps.slice(0, rows.length - 1).some(({ kind }) => kind === "crash"), time: svg.querySelector(".tick") };
  for (const entry of element("key").children) entry.hidden = !(entry.className in drawn ? drawn[entry.className] : svg.querySelector(`.${entry.className}`));
};

const offer = (step) => {
  const { kind, words, from, again } = step;
  const delivers = kind === "deliver";
  const button = make("button", { onclick: () => take(step.step) },
    ...(delivers ? [make("b", {}, again ? "Deliver again " : "Deliver "), `${words} from ${from}`] : [make("b", {}, capital(words))]));
  const lose = delivers ? make("button", { onclick: () => take(`x${step.step}`), title: `The network loses ${words} from ${from}` }, "Lose") : null;
  return make("span", { className: kind }, button, lose);
};

const card = ({ name, is, idle }, server) => {
  const next = place.next.filter((step) => step.server === server);
  return make("section", { className: "card" }, make("h3", {}, capital(name ?? `server ${server}`)),
    make("ul", {}, ...is.map((line) => make("li", {}, line))),
    make("div", { className: "next" }, ...next.map(offer)),
    idle ? make("p", { className: "faint" }, `${count(idle, "more message")} on the way would change nothing now, or lead beyond the bounds.`) : null);
};

const clocks = () => {
  const ways = place.next.filter(({ kind }) => kind === "time");
  if (!ways.length) return [];
  return [make("section", { className: "card" }, make("h3", {}, "Let time pass"), make("div", { className: "next" },
    ...ways.map(({ words, step }) => make("button", { onclick: () => take(step) }, words.replace("time passes: ", "")))))];
};

const find = async () => {
  const [from, say] = [here, (...text) => element("answer").replaceChildren(make("p", {}, ...text))];
  say("Searching …");
  element("find").disabled = true;
  try {
    const { run, distinct, steps, complete } = await ask("find", from, `&property=${element("property").value}`);
    if (from !== here) return;
    const added = numbers(run), whole = [...from.steps.slice(0, from.at), ...added];
    if (run === "") say("It is violated here already.");
    else if (run) {
      afterwards = () => say(`It takes ${count(added.length, "step")}, which are shown above. `, make("a", { href: address(from, whole, from.at) }, "Back to where you asked"));
      go(whole);
    } else if (complete) say(`There is none: all ${count(distinct, "state")} that are reachable from here within the bounds were checked.`);
    else say(`Not within ${count(steps, "step")} from here: ${count(distinct, "state")} were looked at, and then the time was up.`);
  } catch (error) { say(`That cannot be answered: ${error.message}.`); } finally { element("find").disabled = false; }
};

const compare = async () => {
  const from = here, answer = element("answer");
  answer.replaceChildren(make("p", {}, "Comparing …"));
  try {
    const { differ, ends } = await ask("meant", from);
    if (from !== here) return;
    const told = differ.map(({ step, words, rule, here: is, meant, reason, does }) => make("li", {}, `Step ${step}, ${words}: `, ...(rule
      ? ["the rule ", make("code", {}, rule), " answers ", make("b", {}, `‘${meant}’`), ` and not ‘${is}’. `, make("span", { className: "faint" }, reason)]
      : [make("b", {}, does.length ? `it ${does.join(", ")}` : "nothing comes of it"), `. What the variant changes: ${place.about.rule}.`])));
    answer.replaceChildren(
      make("p", {}, differ.length ? "Without the variant:" : ends ? "" : "None: under this build's rules, every step up to here is possible and has the same result."),
      make("ul", {}, ...told),
      ends ? make("p", {}, `So step ${ends.step} cannot happen any more: ${ends.words}.`) : "");
  } catch (error) { answer.replaceChildren(make("p", {}, `That cannot be answered: ${error.message}.`)); }
};

const menu = () => {
  const wanted = element("filter").value.toLowerCase().split(" ").filter((word) => word);
  const fits = ({ name, story, source, falls }) => wanted.every((word) => `${name} ${story} ${source} ${called(falls)}`.toLowerCase().includes(word));
  const item = ({ name, story, source, falls }) => {
    const made = make("a", { href: `#/${name}`, onclick: () => element("menu").close() }, capital(story),
      make("small", {}, `${name} · ${source} · ${falls ? `violates: ${called(falls)}` : "harmless"}`));
    if (name === here?.variant) made.setAttribute("aria-current", "true");
    return made;
  };
  const groups = data.menu.map(({ of, variants }) => [of, variants.filter(fits)]).filter(([, left]) => left.length);
  element("bugs").replaceChildren(...groups.flatMap(([of, left]) => [make("h3", {}, of), ...left.map(item)]));
  if (!groups.length) element("bugs").replaceChildren(make("p", {}, "No bug has that name."));
};

element("back").onclick = () => walk(here.at - 1);
element("forward").onclick = () => walk(here.at + 1);
element("find").onclick = find;
element("meant").onclick = compare;
element("choices").hidden = offline;
if (data.recorded) {
  element("ask-way").hidden = true;
  element("servers-heading").textContent = "The state now";
}
element("begin").onclick = () => tour(0);
element("choose").onclick = () => { menu(); element("menu").showModal(); };
element("filter").oninput = menu;
addEventListener("keydown", ({ key, target, ctrlKey, altKey, metaKey }) => {
  if (!here || ctrlKey || altKey || metaKey || element("menu").open || ["INPUT", "SELECT"].includes(target.tagName)) return;
  if (key === "ArrowLeft") walk(here.at - 1);
  if (key === "ArrowRight") walk(here.at + 1);
});
addEventListener("hashchange", show);
new ResizeObserver(draw).observe(element("run"));
nothing("Loading …", "");
show();
