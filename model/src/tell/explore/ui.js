// Shows the link of stateright's page, in place of its own `prepareView`: the whole trace is fetched and drawn once, and the diagram then
// follows the selected step. `ui.rs` has the answers' fields.
"use strict";
const HEAD_HEIGHT = 66, ABOVE_ROW = 19, ROW_HEIGHT = 34, WHOLE_LINKS_MAX = 300;
const added = (parent, id, name = "div") => parent.appendChild(Object.assign(document.createElement(name), { id }));
const problem = added(document.querySelector("header"), "problem", "p");
const picture = added(document.querySelector(".main-flex-right"), "picture");
const [head, diagram] = [added(picture, "head"), added(picture, "diagram")];
problem.setAttribute("role", "alert");
problem.hidden = true;

const get = async (url) => {
  const answer = await fetch(url);
  if (!answer.ok) throw new Error(await answer.text());
  return answer.json();
};

// The trace that is shown, and how many links were opened.
let trace = null, opened = 0;

const load = async (path) => {
  const { steps, svg, rows } = await get(`/.trace/${path}`), chain = [Step.PRE_INIT];
  for (const fields of steps) chain.push(Object.assign(new Step({ ...fields, prevStep: chain.at(-1) }), { id: fields.state }));
  chain.at(-1).pathSteps = () => chain; // The page asks once for each entry of its list.
  // Each entry links to the whole path, which would take hundreds of megabytes in a long list.
  if (chain.length > WHOLE_LINKS_MAX) chain.at(-1).computeUriWithOffset = (offset) => `#?offset=${offset}`;
  return { path, chain, svg, rows };
};

// The legend and the names of the lanes move into a picture of their own, which does not scroll.
const draw = () => {
  diagram.innerHTML = trace.svg;
  const svg = diagram.firstElementChild, top = svg.cloneNode(), { width, height } = svg.viewBox.baseVal;
  top.append(svg.querySelector(".head"));
  ["class", "aria-labelledby", "role"].forEach((name) => top.removeAttribute(name));
  for (const [part, from, size] of [[top, 0, HEAD_HEIGHT], [svg, HEAD_HEIGHT, height - HEAD_HEIGHT]]) {
    part.setAttribute("viewBox", `0 ${from} ${width} ${size}`);
    part.setAttribute("height", size);
  }
  head.replaceChildren(top);
  svg.insertAdjacentHTML("beforeend", `<rect class="selected" width="${width}"/><rect class="later" width="${width}"/>`);
};

// Marks the selected step, dims the later ones, and scrolls to it.
const follow = () => {
  const svg = diagram.firstElementChild, { width, height } = svg.viewBox.baseVal, { rows, number } = trace;
  const top = rows[number] - ABOVE_ROW, bottom = number + 1 < rows.length ? rows[number + 1] - ABOVE_ROW : top + ROW_HEIGHT + 6;
  const later = number + 1 < rows.length ? height + HEAD_HEIGHT - bottom : 0;
  for (const [kind, y, size] of [["selected", top, bottom - top], ["later", bottom, later]]) {
    svg.querySelector(`.${kind}`).setAttribute("y", y);
    svg.querySelector(`.${kind}`).setAttribute("height", size);
  }
  const scale = svg.getBoundingClientRect().width / width;
  diagram.scrollTop = (bottom + 2 * ROW_HEIGHT - HEAD_HEIGHT) * scale - diagram.clientHeight;
  if (innerWidth >= 900) document.querySelector(".is-selected-state")?.scrollIntoView({ block: "nearest" });
};

new ResizeObserver(() => trace && follow()).observe(diagram);

const showLink = async (app) => {
  if (trace && location.hash.startsWith("#?")) history.replaceState(null, "", `#/steps/${trace.path}${location.hash.slice(1)}`);
  const mine = ++opened, [link, query] = location.hash.split("?"), path = link.split("/").slice(2).filter((index) => index).join("/") || "0";
  const say = (text) => Object.assign(problem, { textContent: text, hidden: !text });
  app.isSameStateAsSelected = (step) => (step.id ?? step.state) === app.selectedStep().id;
  try {
    if (!/^0(\/\d+)*$/.test(path)) throw new Error("its path is not 0, followed by the number of each action");
    const wanted = trace?.path === path ? trace : await load(path), { chain } = wanted;
    const at = Math.max(1, chain.length - 1 - Math.max(0, parseInt(new URLSearchParams(query).get("offset")) || 0)), step = chain[at];
    const { explanation, state, complete, properties } = await get(`/.step${step.path}`);
    if (mine !== opened) return; // Somebody has gone on.
    Object.assign(step, { svg: explanation, outcome: state, state: complete ?? state, properties: properties.map((it) => getPropertyForState(it, step.path)) });
    app.selectedStep(step);
    if (wanted !== trace) {
      trace = wanted;
      app.farthestStep(chain.at(-1));
      draw();
    }
    const possible = chain.length - 2;
    say(possible + 1 < path.split("/").length ? `Step ${possible + 1} of this link is not possible, so the trace ends before it.` : "");
    trace.number = at - 1;
    follow();
    step.nextSteps(await step.fetchNextSteps() ?? []);
  } catch (error) {
    if (mine === opened) say(`This link cannot be shown: ${error.message}.`);
  }
};
