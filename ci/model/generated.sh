#!/usr/bin/env bash
# Goes through the generated scopes of `model check --all`, each in a process of its own.
#
#   ci/model/generated.sh count [PATTERN]   a second search, the plain one, counts the states of each scope that fits, and must pass it too
#   ci/model/generated.sh gaps [PATTERN]    tries the planned scopes again, and records those that are too large or whose features never meet
#
# PATTERN is a regular expression for names. A scope fits MEMORY_GIB=0.004, and is too large after CPU_SECONDS=15. MODEL names a built program.
source "$(dirname "$0")/../env.sh"
need jq
need prlimit util-linux

readonly GAPS=model/checker/src/scope/generated/gaps.txt PATTERN=${2:-.}
[[ ${1:-} == count || ${1:-} == gaps ]] || fail "usage: ci/model/generated.sh count|gaps [PATTERN]"
MODEL=${MODEL:-$(built model --release)}
export MODEL MEMORY_GIB=${MEMORY_GIB:-0.004} CPU_SECONDS=${CPU_SECONDS:-15}
verdicts=$(mktemp)
trap 'rm -f "$verdicts"' EXIT

# count NAME and gaps NAME print the name and what came of it.
count() {
    local said
    if said=$("$MODEL" check "$1" --engine plain --max-memory "$MEMORY_GIB"); then
        awk 'NR == 2 { print $1, $7, "states" }' <<<"$said"
    elif [[ $said == *'would exceed its memory limit'* ]]; then
        echo "$1 does not fit"
    else
        echo "$1 FAILED"
    fi
}

gaps() {
    local said code=0
    said=$(prlimit --cpu="$CPU_SECONDS" --core=0 "$MODEL" check "$1" --workers 1) || code=$?
    case $code/$said in
        0/*) echo "$1 holds" ;;
        *VIOLATED*) echo "$1 FAILED" ;;
        137/* | 14/*'more different messages'*) echo "$1 too large" ;;
        12/*) echo "$1 never meet" ;;
        *) echo "$1 FAILED" ;;
    esac
}
export -f count gaps

"$MODEL" check --list --all | sed -n '/^These are planned:/,/^$/s/^  //p' |
    awk -v task="$1" -v pattern="$PATTERN" '$1 ~ pattern && (task == "gaps" || NF == 1) { print $1 }' | in_shard |
    xargs --no-run-if-empty --max-args 1 --max-procs "$(nproc)" bash -c "$1 \"\$0\"" | tee "$verdicts"
[[ -s $verdicts ]] || fail "no generated scope matches '$PATTERN'"
! grep ' FAILED$' "$verdicts" || fail "these scopes do not pass: see \`model check NAME\`, also with --engine plain"

if [[ $1 == count ]]; then
    echo "the plain search passes $(grep -c ' states$' "$verdicts") scopes; $(grep -c ' fit$' "$verdicts") do not fit $MEMORY_GIB GiB"
else
    { awk -v pattern="$PATTERN" '$1 !~ pattern' "$GAPS"; sed '/ holds$/d' "$verdicts"; } | LC_ALL=C sort --output "$GAPS"
    echo "wrote $GAPS; now update the tables (model/REFERENCE.md)"
fi
