#!/usr/bin/env bash
# The README's commands of `model`. Their JSON reports are judged, and not their exit codes alone.
#
#   ci/model/model.sh scopes          every scope holds, with about the counts of model/tables/scopes.md
#   ci/model/model.sh variants        every variant is found, and the correct rules hold in its scope
#   ci/model/model.sh plain           the plain search has exactly the counts of that table
#   ci/model/model.sh check           those three
#   ci/model/model.sh check --fast    without the plain search, the scopes that take long, and those that only variants have
#   ci/model/model.sh stateright      stateright's search has the table's counts too
#   ci/model/model.sh oracles         all searches find every variant, and the reduced one covers the states of the plain one
#   ci/model/model.sh one-file        the model in one file finds every variant that fits its bounds
#   ci/model/model.sh unrefined       a check without refinement passes, and finds the variants as model/tests/skip.txt says
#   ci/model/model.sh examples        the examples of `model` and `spec` do what they say
#   ci/model/model.sh prove           z3 proves every obligation of the machines in spec/proof
#   ci/model/model.sh prove --both    cvc5 too, and neither refutes one
#   ci/model/model.sh necessity       every guard, invariant and axiom is needed, as model/tables/proof.md says
#
# If REPORTS names a directory, `scopes` and `variants` leave check.json and variants.json there.
# shellcheck disable=SC2016 # the dollars in quotes are jq's
source "$(dirname "$0")/../env.sh"
need jq

readonly SCOPES_MIN=5 COUNTED_MIN=42 SETS_TOLERANCE=0.2 KILLED_MIN=45 CONTROLS_MIN=3 OBLIGATIONS_MIN=500
readonly GENERATED='any(.probes[]; .name == "the features meet in one run")'
# Obligations that one solver may leave to the other.
readonly LEFT_MAX=10

# The counts of the page's table of scopes, as a JSON object by name.
published() {
    sed -n '/<!-- scopes -->/,/<!-- \/scopes -->/p' model/tables/scopes.md | tr -d '` ,' |
        jq -Rnc '[inputs | split("|") | select(.[6] // "" | test("^[0-9]+$")) |
            {key: .[1], value: {plain: [.[3:6][] | tonumber?], sets: (.[6] | tonumber)}}] | from_entries'
}

# The table of inputs, as a JSON array of kinds and roles.
listed_inputs() {
    sed '1,/^| ---/d' model/tables/inputs.md | jq -Rnc '[inputs[2:-2] | split(" | ") | [.[0]] + (.[1] | split(", ")[] | [.])]'
}

# demand WHAT FILTER: the filter must say true of the report of the command that ran last.
demand() {
    jq -e "$2" "$report" >/dev/null || fail "model $(jq -r .command "$report") --json: not true that $1 (exit code $code)"
}

keep_report() { [[ -z ${REPORTS:-} ]] || cp "$report" "$REPORTS/$1"; }

check() {
    scopes "$@"
    [[ ${1:-} == --fast ]] || plain
    variants "$@"
}

scopes() {
    local all=(--all) generated_min=2300
    [[ ${1:-} != --fast ]] || all=() generated_min=$(grep -c '^[a-z]' model/checker/src/scope/generated/default.txt)
    code=0
    "$model" check "${all[@]}" --json >"$report" || code=$?
    keep_report check.json
    jq -r '.scopes[] | select('"$GENERATED"' | not) | "\(.name): \(.distinct) state sets, \(.seconds) s"' "$report"

    demand "it is the check of the correct rules, in schema 1" '.schema == 1 and .command == "check" and .variant == null'
    demand "every scope was exhausted" '.complete == true'
    [[ ${1:-} == --fast ]] || demand "no scope is missing" '.left_out == []'
    demand "there are at least $SCOPES_MIN scopes" '(.scopes | length) >= '$SCOPES_MIN
    demand "every scope has properties, and all hold" \
        'all(.scopes[]; (.properties | length) > 0 and all(.properties[]; .holds == true and .counterexample == null))'
    demand "every scope has probes, and all were reached" \
        'all(.scopes[]; (.probes | length) > 0 and all(.probes[]; .reached == true))'
    demand "every scope states its bounds and its time" \
        'all(.scopes[]; (.bounds | type) == "object" and (.seconds | type) == "number")'
    demand "the scope agreement has 2 slots, 3 views, 2 updates and a crash" \
        '.scopes[] | select(.name == "agreement") | .bounds | .slots >= 2 and .views >= 3 and .updates >= 2 and .crashes >= 1'
    demand "at least $generated_min scopes are generated" "[.scopes[] | select($GENERATED)] | length >= $generated_min"
    demand "stateright has explored a scope with views, a lease and two slots" \
        'any(.scopes[]; .stateright.distinct > 0 and (.bounds | .views > 1 and .slots > 1 and .lease != null))'
    demand "stateright's checker has exhausted the central scopes" \
        '[.scopes[] | select(.engine == "stateright-sets") | .name] == ["paxos-lease", "agreement", "lease"]'
    demand "the models of the decisions hold" '(.decisions | length) > 0 and all(.decisions[]; .counterexample == null)'
    demand "timed runs were sampled, and none failed" '.sampled.walks > 0 and .sampled.failure == null'
    demand "a timely quorum kept its leader through changes of view" '.sampled_timely_quorum | .view_changes > .walks and .ok'
    demand "long runs were sampled, with batches" '.sampled_long | .batches > .walks and .ok'
    demand "the scopes give every input of model/tables/inputs.md" "$(listed_inputs) - .inputs == []"
    demand "all is well" '.ok == true and all(.scopes[]; .ok != false)'
    # How many sets are expanded depends a little on the order of the search. In stateright's order they are about a sixth more.
    demand "each hand-written scope has about as many state sets as model/tables/scopes.md says" \
        "$(published)"' as $published | all(.scopes[] | select('"$GENERATED"' | not); (.distinct / $published[.name].sets / (if .engine == "stateright-sets" then 1.15 else 1 end) - 1 | fabs) <= '$SETS_TOLERANCE')'
    ((code == 0)) || fail "model check ended with exit code $code"
}

# counts ENGINE: that search passes each scope which has plain counts in the table, with exactly those. The largest go first.
counts() {
    local names
    mapfile -t names < <(published | jq -r 'to_entries | map(select(.value.plain != [])) | sort_by(-.value.plain[0])[].key')
    ((${#names[@]} >= COUNTED_MIN)) || fail "model/tables/scopes.md has plain counts of only ${#names[@]} scopes"
    mapfile -t names < <(printf '%s\n' "${names[@]}" | in_shard)
    code=0
    "$model" check "${names[@]}" --engine "$1" --json >"$report" || code=$?
    jq -r '.scopes[] | "\(.name): \(.states) transitions, \(.distinct) states, depth \(.depth), \(.seconds) s"' "$report"
    ((code == 0)) || fail "model check --engine $1 ended with exit code $code"
    demand "no scope is missing" "(.scopes | length) == ${#names[@]}"
    demand "the $1 search has exactly the counts of model/tables/scopes.md" \
        "$(published)"' as $published | all(.scopes[]; [.states, .distinct, .depth] == $published[.name].plain)'
}
plain() { counts plain; }
stateright() { counts stateright; }

variants() {
    code=0
    "$model" variants --json >"$report" || code=$?
    keep_report variants.json
    jq -r '.variants[] | "\(.name): \(.fell // "survives"), \(.steps // "no") steps, \(.distinct) distinct, \(.seconds) s"' "$report"
    demand "it is the table of variants, in schema 1" '.schema == 1 and .command == "variants"'
    demand "every variant breaks the property that it names" \
        'all(.variants[] | select(.control | not); .expected != null and .fell == .expected and .steps > 0)'
    demand "every control survives" 'all(.variants[] | select(.control); .expected == null and .fell == null)'
    demand "at least $KILLED_MIN fall" '([.variants[] | select(.fell != null)] | length) >= '$KILLED_MIN
    demand "at least $CONTROLS_MIN are controls" '([.variants[] | select(.control)] | length) >= '$CONTROLS_MIN
    demand "each says where it was seen and which rule it breaks" \
        'all(.variants[]; (.source | length) > 0 and (.rule | length) > 0 and (.scope | length) > 0)'
    demand "all is well" '.ok == true'
    ((code == 0)) || fail "model variants ended with exit code $code"

    [[ ${1:-} != --fast ]] || return 0
    # A violation in a scope proves something only if the correct rules hold there. The scopes of the table are done.
    mapfile -t scopes < <(jq -r --argjson checked "$(published)" '[.variants[].scope] | unique[] | select($checked[.] == null)' "$report")
    code=0
    "$model" check "${scopes[@]}" --json >"$report" || code=$?
    jq -r '.scopes[] | select('"$GENERATED"' | not) | "\(.name): \(.distinct) state sets, \(.seconds) s"' "$report"
    demand "the correct rules hold in every scope of a variant" \
        '.complete == true and .ok == true and all(.scopes[]; all(.properties[]; .holds == true))'
    ((code == 0)) || fail "model check of the scopes of variants ended with exit code $code"
}

unrefined() {
    code=0
    "$model" check --skip refinement --json >"$report" || code=$?
    demand "all is well" '.ok == true and .complete == true and .skipped == ["refinement"]'
    demand "it has the scopes in place of refinement" 'any(.scopes[]; .name == "rival-renews")'
    demand "it has the decisions and the timed runs" '(.decisions | length) > 0 and .sampled.walks > 0'
    cargo test --quiet --locked -p model --test all skip:: -- --ignored
}

prove() {
    need_solver z3
    solver=z3
    if [[ ${1:-} == --both ]]; then
        need_solver cvc5
        solver=both
    fi
    z3 --version
    code=0
    "$model" prove --solver "$solver" --json >"$report" || code=$?
    jq -r '.obligations | group_by(.machine, .solver)[] |
        "\(.[0].machine), \(.[0].solver): \([.[] | select(.verdict == "proved")] | length) of \(length) proved, \([.[].seconds] | add) s"' "$report"
    jq -r '.obligations[] | select(.verdict != "proved") | "\(.machine) \(.action):\(.invariant): \(.verdict) by \(.solver)"' "$report"
    demand "it is the proof of the whole machines, in schema 1" '.schema == 1 and .command == "prove" and .dropped == null'
    demand "there are at least $OBLIGATIONS_MIN obligations" '(.obligations | length) >= '$OBLIGATIONS_MIN
    demand "nothing is refuted" 'all(.obligations[]; .verdict != "refuted")'
    demand "each is proved by a solver" \
        '.obligations | group_by([.machine, .action, .invariant]) | all(.[]; any(.[]; .verdict == "proved"))'
    demand "a solver leaves at most $LEFT_MAX open" '([.obligations[] | select(.verdict == "unknown")] | length) <= '$LEFT_MAX
    demand "all is well" '.ok == true'
    ((code == 0)) || fail "model prove ended with exit code $code"
}

# example PACKAGE NAME CODE TEXT [ARGUMENT]: it must end with this code, and print this text.
example() {
    local said code=0
    said=$(cargo run --quiet --locked -p "$1" --example "$2" -- "${@:5}") || code=$?
    [[ $code == "$3" && $said == *"$4"* ]] || fail "example $2 ${*:5} ended with exit code $code, and printed: $said"
    tail -n 1 <<<"$said"
}

# stateright's page says "Safety holds" of a state unless it is given the way there, so the last state of the link must have that way.
example_explorer() {
    local link run
    need curl
    coproc server { exec cargo run --quiet --locked -p model --example paxos -- explore 127.0.0.1:0; }
    # shellcheck disable=SC2064,SC2154 # coproc sets it
    trap "kill $server_PID" EXIT
    read -r link <&"${server[0]}"
    link=$(grep -o 'http://[^ ]*' <<<"$link")
    run=${link#*/steps/}
    curl --silent --fail --noproxy '*' "${link%%/#*}/.states/${run%/*}" |
        jq -e --arg run "$run" --argjson last "${run##*/}" '.[$last] | .state != null and .properties == [["Always", "lease exclusivity", $run]]' ||
        fail "the Explorer of the example paxos does not show the violation at $link"
}

case ${1:-} in
    examples)
        example model paxos 0 'Agreement and lease exclusivity hold'
        example model paxos 10 'violates lease exclusivity' bug
        example_explorer
        example model ask 0 'that are chosen: true'
        example spec own_io 0 '[10, 20, 30]'
        ;;
    one-file) cargo test --locked -p model -p model-checker --test one_file -- --ignored --nocapture ;;
    check | scopes | variants | unrefined | plain | stateright | prove)
        report=$(mktemp)
        trap 'rm -f "$report"' EXIT
        # These two only count again what `scopes` has checked with the assertions of a debug build.
        if [[ $1 == plain || $1 == stateright ]]; then model=$(built model --release); else model=$(built model); fi
        "$@"
        ;;
    oracles) cargo test --release --locked -p model --test all -- engine:: reduced:: --ignored --nocapture ;;
    necessity)
        need_solver z3
        cargo test --quiet --locked -p model --test all proof::every_guard -- --ignored
        ;;
    *) fail "usage: ci/model/model.sh scopes | variants | plain | check [--fast] | stateright | oracles | one-file | unrefined | examples | prove [--both] | necessity" ;;
esac
