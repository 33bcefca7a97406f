// The status page: takes the server's stream and shows it. Everything that comes is set as text, never as markup.
"use strict";
const PLOT_MS = 300000, POINTS_MAX = 300, GAP_MS = 2500, EVENTS_MAX = 500, STALE_MS = 2500, RETRY_MS = 1000;
const element = (id) => document.getElementById(id);
const say = (id, text) => { element(id).textContent = text; };
const whole = (number) => number.toLocaleString("en");
const millis = (ms) => ms == null ? "–" : ms < 10 ? `${ms.toFixed(1)} ms` : ms < 1000 ? `${ms.toFixed(0)} ms` : ms < 10000 ? `${(ms / 1000).toFixed(1)} s` : span(ms);
const span = (ms) => {
  const s = Math.floor(ms / 1000);
  return s < 60 ? `${s} s` : s < 3600 ? `${Math.floor(s / 60)} min ${s % 60} s` : `${Math.floor(s / 3600)} h ${Math.floor(s / 60) % 60} min`;
};
const node = (name, text, kind) => {
  const made = document.createElement(name);
  made.textContent = text;
  if (kind) made.className = kind;
  return made;
};

// What the server had to do in the last minutes; null before that was asked for.
let work = null, started = 0, boots = null, heardAt = Date.now();

// The last minutes of a value, with gaps where there was none; the right edge is now.
const plot = (name, of, show) => {
  const at = work[work.length - 1]?.at_ms ?? 0;
  const points = work.filter((point) => at - point.at_ms < PLOT_MS && of(point) != null);
  const highest = Math.max(...points.map(of)), top = Math.max(1e-9, highest);
  let line = "", before = -Infinity;
  for (const point of points) {
    const x = 300 - 300 * (at - point.at_ms) / PLOT_MS, y = 76 - 72 * of(point) / top;
    // A point between gaps is a dot.
    line += `${point.at_ms - before > GAP_MS ? "M" : "L"}${x.toFixed(1)} ${y.toFixed(1)}h0`;
    before = point.at_ms;
  }
  element(`${name}-plot`).firstElementChild.setAttribute("d", line);
  const last = work.length ? of(work[work.length - 1]) : null;
  say(name, last == null ? "–" : show(last));
  say(`${name}-scale`, points.length ? `highest of the last 5 minutes: ${show(highest)}` : "nothing in the last 5 minutes");
};

const drawPlots = () => {
  const bound = (s) => `≤ ${millis(1000 * s)}`;
  plot("rate", (point) => point.updates_per_second, (value) => value.toFixed(value < 10 ? 1 : 0));
  plot("latency", (point) => point.update_s, bound);
  plot("sync", (point) => point.sync_s, bound);
};

// Also what happened before this page was opened, or while it heard nothing.
const askForWork = async () => {
  work = [];
  const past = (await (await fetch("/history.json")).json()).work;
  const last = past[past.length - 1]?.at_ms ?? 0;
  work = [...past, ...work.filter((point) => point.at_ms > last)];
  drawPlots();
};

const list = (id, pairs) => element(id).replaceChildren(...pairs.flatMap(([name, count]) =>
  [node("dt", name, "faint"), node("dd", whole(count))]));

const time = (at) => new Date(at).toLocaleTimeString("en-GB");
const kinds = { well: "good", impaired: "warn" };
const decide = (text, kind) => {
  say("verdict", text);
  element("verdict").className = `big ${kind}`;
};

const standing = (status) => status.disk_full ? `${status.role}, disk full` : status.directory_gone ? `${status.role}, directory gone` : status.role;

const row = (server, status, peer, isRemoved) => {
  const made = document.createElement("tr");
  const up = !peer || peer.up;
  // What a narrow screen shows beside the value, where there is no head of the table.
  const names = element("servers").tHead.rows[0].cells;
  const cell = (text, kind) => {
    const one = node("td", text, kind);
    one.dataset.name = names[made.cells.length].textContent;
    made.append(one);
  };
  cell(peer ? `${server.server}` : `${server.server} (this)`);
  cell(server.address ?? "–");
  const word = isRemoved ? "tells it nothing" : !status ? "never heard" : status.role === "stopped" ? "stopped" : "silent";
  cell(up ? standing(status) : word, up ? (status.role === "leading" ? "good" : "") : isRemoved ? "" : "bad");
  cell(status ? status.view : "–");
  cell(status ? whole(status.committed) : "–", "number");
  cell(peer ? (peer.lag == null ? "–" : whole(peer.lag)) : "", "number");
  cell(up && status.lease_remaining_ms != null ? millis(status.lease_remaining_ms) : "–", "number");
  cell(peer ? (peer.loss == null ? "–" : `${(100 * peer.loss).toFixed(0)} %`) : "", peer && peer.loss > 0.05 ? "number bad" : "number");
  cell(peer && up ? millis(peer.round_trip_ms) : "", "number");
  cell(peer ? (peer.heard_ms == null ? "–" : `${millis(peer.heard_ms)} ago`) : "", "number");
  cell(peer ? pace(peer) : "", peer && peer.clock_apart ? "number bad" : "number");
  return made;
};

const groupRow = (group) => {
  const made = document.createElement("tr"), names = element("groups").tHead.rows[0].cells;
  const cells = [
    [group.group],
    [group.verdict.text, kinds[group.verdict.health] ?? "bad"],
    [group.leader ?? "–"],
    [group.voters.join(", ")],
    [group.learners.join(", ") || "–"],
    [group.role ?? "forwards", group.role === "leading" ? "good" : ""],
    [group.committed == null ? "–" : whole(group.committed), "number"],
  ];
  for (const [text, kind] of cells) {
    const one = node("td", text, kind);
    one.dataset.name = names[made.cells.length].textContent;
    made.append(one);
  }
  return made;
};

// How much faster a peer's clock runs than this server's, and how far that may be off.
const pace = ({ clock, clock_apart }) => {
  if (!clock) return clock_apart ? `too ${clock_apart === "faster" ? "fast" : "slow"}` : "–";
  const middle = (clock.least_ppm + clock.most_ppm) / 2, ppm = (value) => whole(Math.round(value));
  return `${clock_apart ? "apart, " : ""}${middle < 0 ? "−" : "+"}${ppm(Math.abs(middle))} ± ${ppm((clock.most_ppm - clock.least_ppm) / 2)} ppm`;
};

const show = (report) => {
  const { status } = report;
  if (boots !== status.boots) {
    boots = status.boots;
    element("events").replaceChildren();
  }
  heardAt = Date.now();
  started = heardAt - report.uptime_ms;
  document.body.classList.remove("stale");
  decide(report.verdict.text, kinds[report.verdict.health] ?? "bad");
  say("who", `as server ${report.server} of cluster ${report.cluster} sees it, ${report.address ?? ""}`);
  document.title = `${report.verdict.text}: server ${report.server}, Leasehold`;
  const isRemoved = status.role === "removed" && !report.groups.some((group) => group.member);
  say("role", status.role === "removed" && !isRemoved ? "left group 0" : standing(status));
  element("role").className = `big ${status.role === "leading" ? "good" : ""}`;
  say("view", `view ${status.view}`);
  const lease = status.lease_remaining_ms;
  const holder = report.peers.find((peer) => peer.up && peer.status.lease_remaining_ms != null);
  say("lease", lease != null ? millis(lease) : holder ? `at server ${holder.server}` : report.lease_term_ms ? "none" : "off");
  say("clocks", status.clocks_apart.length ? `clocks out of step: ${status.clocks_apart.join(", ")}` : "");
  element("lease-bar").style.width = lease == null ? "0" : `${Math.min(100, 100 * lease / report.lease_term_ms)}%`;
  say("committed", whole(status.committed));
  say("applied", `applied ${whole(status.applied)}`);
  say("uptime", span(report.uptime_ms));
  say("boots", status.boots === 1 ? "first start on this data" : `start ${whole(status.boots)} on this data`);

  if (!work) askForWork().catch(() => { work = null; });
  if (report.work && report.work.at_ms !== work[work.length - 1]?.at_ms) work.push(report.work);
  if (work.length > POINTS_MAX) work.shift();
  drawPlots();

  const rows = [[report.server, row(report, status, null)], ...report.peers.map((peer) => [peer.server, row(peer, peer.status, peer, isRemoved)])];
  rows.sort((one, other) => one[0] - other[0]);
  element("servers").tBodies[0].replaceChildren(...rows.map(([, made]) => made));
  const isUp = (server) => server === report.server || report.peers.some((peer) => peer.server === server && peer.up);
  const broken = report.paths.filter((path) => !path.heard && isUp(path.from));
  element("paths").replaceChildren(
    ...broken.map((path) => node("p", `server ${path.to} does not hear server ${path.from}`, "bad")),
    ...report.transfers.map((transfer) => node("p", transfer.text)),
  );
  element("several").hidden = report.groups.length < 2;
  element("groups").tBodies[0].replaceChildren(...report.groups.map(groupRow));
  list("tally", Object.entries(report.tally).map(([name, count]) => [name.replaceAll("_", " "), count]));
  const dropped = report.drops.filter((drop) => drop.count > 0).map((drop) => [drop.text, drop.count]);
  list("drops", dropped.length ? dropped : [["none", 0]]);
};

const happened = (event) => {
  const made = document.createElement("li");
  const at = node("time", time(started + event.at_ms));
  made.append(at, node("span", event.text, event.warning ? "bad" : ""));
  element("events").prepend(made);
  while (element("events").children.length > EVENTS_MAX) element("events").lastElementChild.remove();
};

// Events come before the first report, which says when the server started.
let waiting = [];
// Whether the server has refused the stream. A browser then does not try again by itself.
let isRefused = false;
const listen = () => {
  const stream = new EventSource("/events");
  let hasOpened = false;
  stream.addEventListener("open", () => {
    if (!hasOpened) element("events").replaceChildren(); // A new stream repeats all events.
    hasOpened = true;
    [work, isRefused] = [null, false];
  });
  stream.addEventListener("happened", (message) => {
    waiting.push(JSON.parse(message.data));
  });
  stream.addEventListener("report", (message) => {
    show(JSON.parse(message.data));
    waiting.splice(0).forEach(happened);
  });
  stream.addEventListener("error", () => {
    const isClosed = stream.readyState === EventSource.CLOSED;
    if (isClosed) setTimeout(listen, RETRY_MS);
    if (isClosed === isRefused) return;
    isRefused = isClosed;
    forget();
  });
};
listen();

// Nobody knows whether what was true when the server was last heard still is: who leads, above all.
const forget = () => {
  document.body.classList.add("stale");
  document.title = "silent: Leasehold";
  decide(isRefused ? "This page has too many viewers: waiting for one to leave" : `Nothing heard from this server since ${time(heardAt)}`, "bad");
  ["role", "lease", "uptime"].forEach((id) => say(id, "unknown"));
  ["view", "clocks", "boots"].forEach((id) => say(id, ""));
  element("lease-bar").style.width = "0";
  const passing = ["role", "lease", "loss", "round trip", "heard", "health", "leader", "this server"];
  for (const { cells } of document.querySelectorAll("tbody tr")) {
    for (const cell of cells) if (passing.includes(cell.dataset.name)) cell.textContent = "–";
  }
};
setInterval(() => {
  const isStale = document.body.classList.contains("stale");
  if (!isStale && Date.now() - heardAt > STALE_MS) forget();
}, 250);
