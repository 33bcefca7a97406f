#!/usr/bin/env bash
# How much `model check` notices: a seeded sample of the changes that `cargo mutants` makes to the handlers, each judged by the default
# check alone. A survivor fails this script unless ci/model/model-mutants.txt explains it, and so does an explanation of one that is noticed.
# The sample is the first 60 that compile, in the order of a hash of name and seed. A panic counts as noticed, and so does a handler
# of which the check says that it does not return. Otherwise a check that runs out of time or memory has noticed nothing, so its mutant
# needs an explanation as a survivor does.
# The explanations are model-labelled, not proved, and a harmless mutant may still cause needless elections.
# What each check printed is in target/model-mutants/logs.
#
#   ci/model/model-mutants.sh           the whole sample, in about an hour
#   ci/model/model-mutants.sh TEXT      a sample of the mutants whose names contain the text, such as spec/src/paxos
#   ci/model/model-mutants.sh --list    every mutant, in the order in which the sample takes them
source "$(dirname "$0")/../env.sh"

readonly VERSION=27.1.0 SEED=${SEED:-1} SAMPLE=60 EXPLAINED=$PWD/ci/model/model-mutants.txt
# Several times what the correct handlers need. A handler that never returns is beyond the check's own limits.
readonly CPU_SECONDS_MAX=600 MEMORY_BYTES_MAX=8000000000
# What the check never calls, by design: sharding and merging (`model groups` has them), old names, helpers of tests, text, bytes, and
# two questions that only an operator asks.
readonly LEFT_OUT='^spec/src/(extensions/(shard|merge)|internal|testing)\.rs|Debug for|Display for|Serialize for|Deserialize<|Visitor<|Slot::is_none|for Sessions>::from|Epoch::refuses|may_be_switched_off|forget_expired'

if [[ $(cargo mutants --version 2>/dev/null) != "cargo-mutants $VERSION" ]]; then
    echo "installing cargo-mutants $VERSION" >&2
    cargo install --quiet --locked cargo-mutants --version "$VERSION"
fi
need jq
need patch
need prlimit util-linux
work=$(realpath -m "${CARGO_TARGET_DIR:-target}/model-mutants")
mkdir -p "$work/logs"

# A name has no line number, so that edits elsewhere keep the sample. Equal changes in one function are numbered.
cargo mutants --package spec --no-config --list --json | jq --arg left_out "$LEFT_OUT" '
    map(.name |= sub(":[0-9]+:[0-9]+:"; ":") | select(.name | test($left_out) | not)) | group_by(.name) |
    map(to_entries[] | .value + {name: (.value.name + if .key > 0 then " #\(.key + 1)" else "" end)}) | INDEX(.name)' >"$work/mutants.json"
mapfile -t names < <(jq -r 'keys[]' "$work/mutants.json" | while IFS= read -r name; do
    echo "$(sha256sum <<<"$SEED $name" | cut -c1-64) $name"
done | LC_ALL=C sort | cut -c66-)
((${#names[@]} >= SAMPLE)) || fail "cargo mutants lists only ${#names[@]} mutants"
if [[ ${1:-} == --list ]]; then
    printf '%s\n' "${names[@]}"
    exit
fi
mapfile -t names < <(printf '%s\n' "${names[@]}" | grep -F -- "${1:-}")
((${#names[@]})) || fail "no mutant has '$1' in its name: --list shows the names"

# The mutants are made in a copy. Its files get the time of now, or cargo would take the last mutant of an earlier run for them.
rm -rf "$work/tree" && mkdir "$work/tree"
git ls-files -z --cached --others --exclude-standard | tar --create --null --files-from - --ignore-failed-read |
    tar --extract --touch --directory "$work/tree"
cd "$work/tree"

# judge LOG: builds the copy as it is, checks it, and prints the verdict.
judge() {
    local code=0
    if ! cargo build --quiet --locked -p model --target-dir "$work/target" >"$1" 2>&1; then
        grep -q "could not compile \`spec\`" "$1" || fail "the build failed, and not in spec: see $1"
        echo "does not compile"
        return
    fi
    prlimit --cpu=$CPU_SECONDS_MAX --as=$MEMORY_BYTES_MAX --core=0 "$work/target/debug/model" check --save "$work/runs" >"$1" 2>&1 || code=$?
    if grep -qE 'panicked at|overflowed its stack' "$1"; then
        code=101
    elif ((code != 0)) && grep -q 'a handler has not returned' "$1"; then
        code=endless
    elif grep -qE 'a process for walks ended with signal: (6|9|24) ' "$1"; then
        code=137
    fi
    case $code in
        0) echo survived ;;
        10) echo violated ;;
        12) grep -q "'progress' is violated" "$1" && echo violated || echo unreached ;;
        101) echo panic ;;
        endless) echo endless ;;
        14 | 134 | 137 | 152) echo incomplete ;; # By its own account, out of memory, or out of time.
        *) fail "model check ended with exit code $code: see $1" ;;
    esac
}

# explanation NAME: what the file says about a mutant, which is `harmless` or `open`.
explanation() {
    NAME=$1 awk 'found { sub(/:.*/, ""); print $1; exit } $0 == ENVIRON["NAME"] { found = 1 }' "$EXPLAINED"
}

# With every mutant of a check that fails anyway, the score would be perfect.
verdict=$(judge "$work/logs/unchanged.log")
[[ $verdict == survived ]] || fail "the unchanged handlers do not pass ($verdict): see $work/logs/unchanged.log"

shard=${SHARD:-0/1} taken=0 verdicts=() wrong=()
for place in "${!names[@]}"; do
    ((taken < SAMPLE)) || break
    name=${names[place]} file=${names[place]%%:*}
    cp "$file" "$work/original.rs"
    jq -r --arg name "$name" '.[$name].diff' "$work/mutants.json" | patch --quiet "$file"
    if ((taken % ${shard#*/} == ${shard%/*})); then
        verdict=$(judge "$work/logs/$((place + 1)).log")
        said=$(explanation "$name")
        case $verdict/$said in
            survived/ | incomplete/) wrong+=("is not noticed ($verdict), and not explained: $name") ;;
            survived/harmless | survived/open | incomplete/harmless | incomplete/open) verdict="$verdict, $said" ;;
            */?*) wrong+=("is noticed, or its explanation is neither harmless nor open: $name") ;;
        esac
        printf '%3d  %-19s %s\n' $((place + 1)) "$verdict" "$name"
        verdicts+=("$verdict")
        [[ $verdict == "does not compile" ]] || taken=$((taken + 1))
    elif cargo check --quiet --locked -p spec --target-dir "$work/target" 2>/dev/null; then
        taken=$((taken + 1))
    fi
    cp "$work/original.rs" "$file"
done

((${#verdicts[@]})) || fail "shard $shard has none of these ${#names[@]} mutants"
echo "a sample of $taken among ${#names[@]} mutants, with seed $SEED${SHARD:+, shard $SHARD}:"
printf '%s\n' "${verdicts[@]}" | sort | uniq -c
((${#wrong[@]} == 0)) || fail "$(printf '%s\n' "see ci/model/model-mutants.txt" "${wrong[@]}")"
