// Answers the page's questions without a server, from recorded traces. A state lists only the parts that its step has changed.
"use strict";
const recorded = (runs) => async (what, { variant, steps, at }) => {
  const known = runs[variant];
  if (!known || (what !== "open" && steps.join(".") !== known.open.run)) throw new Error("this file has no such trace");
  if (what === "open") return known.open;
  if (what === "place") {
    const parts = new Map(known.states.slice(0, at + 1).flatMap(({ servers }) => servers.map((part) => [part.name, part])));
    return { ...known.run, broken: known.states[at].broken, servers: [...parts.keys()].sort().map((name) => parts.get(name)), at, next: [] };
  }
  const { differ, ends } = known.meant;
  return { differ: differ.filter(({ step }) => step <= at), ends: ends && ends.step <= at ? ends : null };
};
