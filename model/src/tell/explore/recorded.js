// Answers the page's questions without a server, from the runs that `tour.rs` has recorded.
"use strict";
const recorded = (runs) => async (what, { variant, steps, at }) => {
  const known = runs[variant];
  if (!known || (what !== "open" && steps.join(".") !== known.open.run)) throw new Error("this file has only the runs of the tour");
  if (what === "open") return known.open;
  if (what === "place") return { ...known.run, ...known.states[at], at, next: [] };
  const { differ, ends } = known.meant;
  return { differ: differ.filter(({ step }) => step <= at), ends: ends && ends.step <= at ? ends : null };
};
