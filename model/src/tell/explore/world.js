// Answers the page's questions without a server: puts the states of a scope together from a table of what each input does to each server, in
// the order in which the model's own search does, and searches them. `table.rs` makes the table.
"use strict";
const world = (table) => {
  const { servers, start, limits, ordered, drops, paces, inputs, messages, nodes, deliveries, others, ghosts, texts, lists, says, about, known, name } = table;
  const STATES_MAX = 8e6, BREATH = 20000, OTHER = 1024, TICK = 4096;
  // A state: the number of each server, that of the observer, and a bit for each message in flight.
  const words = Math.ceil(messages.length / 32), width = servers + 1 + words;
  const noted = new Map(table.notes.map(([ghost, node, code, after]) => [(ghost * nodes.length + node) * TICK + code, after]));
  const allowed = new Set(table.clients.map(([ghost, code]) => ghost * TICK + code));
  const worse = new Map(table.verdicts.map(([facts, ghost, broken]) => [`${facts.slice(0, servers)} ${ghost}`, broken]));
  const facts = (state) => Array.from({ length: servers }, (_, server) => nodes[state[server]][3]);
  const broken = (state) => worse.get(`${facts(state)} ${state[servers]}`) ?? ghosts[state[servers]][1];
  const has = (state, message) => (state[servers + 1 + (message >> 5)] >>> (message & 31)) & 1;
  const add = (state, message) => { state[servers + 1 + (message >> 5)] |= 1 << (message & 31); };
  const first = new Int32Array(width);
  first.set(start.nodes);
  first[servers] = start.ghost;
  start.messages.forEach((message) => add(first, message));

  // Whether something can happen that is counted for all servers together, or that clients decide.
  const offered = (state, server, input) => {
    const [, , limit, clients] = inputs[input];
    if (clients) return allowed.has(state[servers] * TICK + OTHER + input);
    if (limit == null) return true;
    let count = 0;
    for (let other = 0; other < servers; other++) {
      const [, , , , counts, attempted] = nodes[state[other]];
      count += counts[limit];
      // Servers are interchangeable: those with higher numbers attempt the higher views.
      if (limit === 0 && ordered && other !== server && counts[0] && (other < server) !== (attempted < nodes[state[server]][6])) return false;
    }
    return limits[limit] == null || count < limits[limit];
  };
  // Messages that can change nothing any more, as both ends say.
  const drop = (state) => {
    for (let word = 0; word < words; word++) {
      const said = [0, 0, 0, 0];
      for (let server = 0; server < servers; server++) says[nodes[state[server]][9]].forEach((bits, kind) => { said[kind] |= bits[word]; });
      state[servers + 1 + word] &= ~((said[0] & said[2]) | (said[1] & said[3]));
    }
  };
  const next = new Int32Array(width);
  const differs = (state) => { for (let at = 0; at < width; at++) if (state[at] !== next[at]) return true; return false; };
  // Calls `found` with what happened, where, and what came of it; `next` is the state afterwards.
  const successors = (state, found) => {
    const step = (server, code, after, sent, lines) => {
      next.set(state);
      next[server] = after;
      for (const message of lists[sent]) add(next, message);
      next[servers] = noted.get((state[servers] * nodes.length + state[server]) * TICK + code) ?? state[servers];
      if (!differs(state)) return;
      if (drops) drop(next);
      found(server, code, lines);
    };
    for (let server = 0; server < servers; server++) {
      const row = deliveries[state[server]];
      for (let at = 0; at < row.length; at += 4) if (has(state, row[at])) step(server, row[at], row[at + 1], row[at + 2], row[at + 3]);
    }
    for (let server = 0; server < servers; server++) {
      const row = others[state[server]];
      for (let at = 0; at < row.length; at += 4) if (offered(state, server, row[at])) step(server, OTHER + row[at], row[at + 1], row[at + 2], row[at + 3]);
    }
    let timed = 0;
    for (let server = 0; server < servers; server++) timed |= nodes[state[server]][7] << server;
    const fastest = paces === 2 ? timed : 0;
    for (let fast = 0; paces && timed && fast <= fastest; fast++) {
      if (fast & ~fastest) continue;
      next.set(state);
      for (let server = 0; server < servers; server++) next[server] = nodes[state[server]][8][(fast >> server) & 1] ?? state[server];
      if (differs(state)) found(null, TICK + fast, null);
    }
  };

  // Looks at every state that can be reached, level by level, until one breaks a property; each is kept once, in the order in which it was found.
  const search = async (from, property) => {
    let pool = new Int32Array(width << 16), parents = new Int32Array(1 << 16), places = new Int16Array(1 << 16);
    let table = new Int32Array(1 << 18), count = 0, transitions = 1, depth = 0, level = 0;
    const grown = (old, size) => { const larger = new old.constructor(size); larger.set(old); return larger; };
    const hash = (states, begin) => {
      let mixed = 0;
      for (let at = 0; at < width; at++) { mixed = Math.imul(mixed ^ states[begin + at], 0x9e3779b1); mixed ^= mixed >>> 15; }
      return mixed >>> 0;
    };
    const insert = (state, parent, place) => {
      let at = hash(state, 0) & (table.length - 1);
      for (; table[at]; at = (at + 1) & (table.length - 1)) {
        const begin = (table[at] - 1) * width;
        let same = 0;
        while (same < width && pool[begin + same] === state[same]) same++;
        if (same === width) return false;
      }
      if (count === parents.length) [pool, parents, places] = [grown(pool, pool.length * 2), grown(parents, count * 2), grown(places, count * 2)];
      pool.set(state, count * width);
      parents[count] = parent;
      places[count] = place;
      table[at] = ++count;
      if (count * 2 > table.length) {
        table = new Int32Array(table.length * 2);
        for (let known = 0; known < count; known++) {
          let to = hash(pool, known * width) & (table.length - 1);
          while (table[to]) to = (to + 1) & (table.length - 1);
          table[to] = known + 1;
        }
      }
      return true;
    };
    const wrong = (state) => property != null && (broken(state) >>> property) & 1;
    const found = (end) => {
      const run = [];
      for (let at = end; at > 0; at = parents[at]) run.unshift(String(places[at]));
      return { run: run.join("."), distinct: count, transitions, depth, complete: true };
    };
    insert(from, -1, 0);
    if (wrong(from)) return found(0);
    let hit = null;
    for (let at = 0; at < count; at++) {
      if (at === level) { depth++; level = count; }
      if (at % BREATH === BREATH - 1) await new Promise((resume) => setTimeout(resume));
      if (count > STATES_MAX) return { run: null, distinct: count, transitions, steps: depth - 1, depth, complete: false };
      const state = pool.slice(at * width, (at + 1) * width);
      let place = 0;
      successors(state, () => {
        transitions++;
        if (insert(next, at, place++) && hit == null && wrong(next)) hit = count - 1;
      });
      if (hit != null) return found(hit);
    }
    return { run: null, distinct: count, transitions, steps: depth - 1, depth, complete: true };
  };

  // What happened in words, by its code.
  const tell = (server, code) => {
    if (code >= TICK) {
      const fast = Array.from({ length: servers }, (_, server) => server).filter((server) => (code >> server) & 1);
      const listed = [fast.slice(0, -1).join(", "), ...fast.slice(-1)].filter((part) => part !== "").join(" and ");
      return { kind: "time", words: fast.length ? `time passes: fast clock at ${listed}` : "time passes: no clock is fast" };
    }
    if (code >= OTHER) return { kind: inputs[code - OTHER][0], server, words: inputs[code - OTHER][1] };
    return { kind: "deliver", server, from: messages[code][0], words: texts[messages[code][2]] };
  };
  const whole = ({ kind, server, from, words }) =>
    kind === "time" ? words : kind === "deliver" ? `server ${server} receives ${words} from ${from}` : kind === "client" ? `${words} at server ${server}` : `server ${server} ${words}`;
  const lines = (list) => lists[list].map((text) => texts[text]);
  const options = (state) => {
    const all = [];
    successors(state, (server, code, came) => all.push({ ...tell(server, code), code, came, step: String(all.length), after: next.slice() }));
    return all;
  };
  const lease = (node) => lines(nodes[node][0]).find((line) => line.startsWith("Holds the lease"));

  // The run of a link: its states, and what led from each to the next.
  const walk = (steps) => {
    const states = [first], taken = [];
    for (const step of steps) {
      const state = states.at(-1), option = options(state)[Number(step.replace("x", ""))];
      if (!option || (step.startsWith("x") && option.kind !== "deliver")) throw new Error(`step ${taken.length + 1} of the link is not possible`);
      if (!step.startsWith("x")) { states.push(option.after); taken.push(option); continue; }
      const without = state.slice();
      without[servers + 1 + (option.code >> 5)] &= ~(1 << (option.code & 31));
      states.push(without);
      taken.push({ ...option, kind: "lose" });
    }
    return { states, taken };
  };

  const came = ({ came, code }, before, after) => {
    const passed = (_, server) => lines(nodes[before[server]][10][(code >> server) & 1]);
    const told = came == null ? Array.from({ length: servers }, passed).flat() : lines(came);
    const chosen = lines(ghosts[before[servers]][0]);
    const news = lines(ghosts[after[servers]][0]).filter((line) => !chosen.includes(line));
    // Each line ends with its slot: ‘a is chosen in slot 3’.
    const former = (line) => chosen.find((other) => other.split(" is chosen")[1] === line.split(" is chosen")[1]);
    return [...told, ...news.map((line) => former(line) ? `${line}, where ${former(line).split(" is chosen")[0]} was chosen before` : line)];
  };

  // What the command has said of the run that it found, as far as this is the same.
  const same = (steps) => steps.every((step, at) => known.steps[at] === step.words);

  const place = ({ steps, at }) => {
    const { states, taken } = walk(steps), state = states[at];
    const rows = taken.map((step, index) => {
      const lost = step.kind === "lose", sent = states.findIndex((state) => has(state, step.code));
      return {
        kind: step.kind, server: step.server, from: step.from, sent: lost || step.kind === "deliver" ? sent : undefined,
        words: lost ? `the network loses ${step.words} from ${step.from} to ${step.server}` : whole(step),
        more: lost ? [] : came(step, states[index], states[index + 1]),
      };
    });
    // Only the handlers can tell where a run leaves the proof.
    const [outside, mark] = known.outside ?? [];
    if (rows[outside] && same(rows.slice(0, outside + 1))) rows[outside].more.push(mark);
    const wrong = about.properties.filter(({ property }) => (broken(state) >>> property) & 1);
    const holders = [...state.slice(0, servers)].flatMap((node, server) => lease(node) ? [`server ${server} h${lease(node).slice(1)}`] : []);
    const why = (name) => {
      const told = at === known.steps.length && same(rows.slice(0, at)) && known.broken.find((one) => one.name === name);
      const words = told ? told.why : name === "lease exclusivity" ? `${holders.join(", and ")}.` : "";
      return words.charAt(0).toUpperCase() + words.slice(1);
    };
    const next = options(state);
    const idle = (server) => messages.filter((message, at) => message && message[1] === server && has(state, at)).length - next.filter((one) => one.kind === "deliver" && one.server === server).length;
    return {
      at, about, steps: rows,
      bars: states.map((state) => ({ lease: [...state.slice(0, servers)].map((node) => nodes[node][2] === 1), grant: [...state.slice(0, servers)].map((node) => nodes[node][1]) })),
      broken: wrong.map(({ name, says }) => ({ name, says, why: why(name), seen: true })),
      servers: Array.from({ length: servers }, (_, server) => ({ is: lines(nodes[state[server]][0]), idle: idle(server) })),
      next: next.map(({ kind, server, from, words, step, code }) =>
        ({ kind, server, from, words, step, again: taken.slice(0, at).some((one) => one.kind === "deliver" && one.code === code) })),
    };
  };
  const answers = {
    open: async () => {
      let state = first;
      const take = (words) => {
        const { step, after } = options(state).find((option) => whole(option) === words);
        state = after;
        return step;
      };
      return { ...name, run: known.steps.map(take).join(".") };
    },
    place: async (wanted) => place(wanted),
    find: async ({ steps, at }, more) => search(walk(steps).states[at], Number(more.split("=")[1])),
    meant: async (wanted) => {
      if (!same(place(wanted).steps.slice(0, wanted.at))) throw new Error("this file has the answer only for the counterexample; ‘model explore’ has it for any trace");
      const { differ, ends } = known.meant;
      return { differ: differ.filter(({ step }) => step <= wanted.at), ends: ends && ends.step <= wanted.at ? ends : null };
    },
  };
  return { ask: (what, wanted, more) => answers[what](wanted, more), search: (property) => search(first, property) };
};
