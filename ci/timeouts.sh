#!/usr/bin/env bash
# Fails unless impl/TIMEOUTS.md lists exactly the constant times that the code has.
source "$(dirname "$0")/env.sh"

in_code() {
    git grep -E '^(pub[^ ]* )?const \w+: (Span|Duration) =' -- impl/{transport,engine,store,node,cli,compat}/src ':!*tests*' |
        sed -E 's,.*/(\w+)\.rs:.*const (\w+):.*,\1: \2,'
}
listed() { grep -oE '\w+:( [A-Z_]+)+`' impl/TIMEOUTS.md | tr -d '`' | awk '{ for (at = 2; at <= NF; at++) print $1, $at }'; }

diff <(in_code | sort -u) <(listed | sort -u) || fail "impl/TIMEOUTS.md lacks the times after <, and the code those after >"
