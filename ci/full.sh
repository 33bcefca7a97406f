#!/usr/bin/env bash
# Everything, in hours: run it before a change is called done. What each step does stands at the top of its script.
#
# ci/full.sh STEP...: some of it, each with its options: `ci/full.sh fuzz 'mutants -f spec/src/lease.rs'`
source "$(dirname "$0")/env.sh"
export SOLVERS_REQUIRED="z3 cvc5" FLOOD_S="${FLOOD_S:-600}"
# What finds most in the least time first; at the end those that go through everything a second time, for hours.
readonly ALL=(code cross alerts operate networks disks 'model check' 'model prove --both' distributed test releases packages fuzz 'test --slow' 'torture --servers 5 --tries 2'
    'torture --minutes 3' 'torture --minutes 3 --servers 3 --groups 4' 'torture --minutes 5 --servers 3 --faults replaced,retired,killed'
    'torture --minutes 15 --groups 3' 'torture --minutes 10 --servers 3 --keys 1000000 --faults killed,stopped,disk-lost,retired,isolated,loss,transfer'
    'torture --minutes 3 --servers 3 --faults small-mtu,slow-link,two-addresses,killed'
    portable browser 'benches peers' benches 'test --more' planted planted-handlers 'model stateright' 'generated count' tlc model-mutants mutants)
if (($#)); then
    steps "$@"
else
    steps "${ALL[@]}"
fi
