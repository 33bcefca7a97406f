#!/usr/bin/env bash
# The search on several processes (docs/distributed-search.md). MODEL names a program that is built already, with the feature.
#
#   ci/model/distributed.sh              the three below
#   ci/model/distributed.sh tests        the long tests: larger scopes, ten variants, a deep scope that is killed, a process that falls silent
#   ci/model/distributed.sh namespaces   four processes in network namespaces give the figures of one, and notice a cut cable. Linux, as root
#   ci/model/distributed.sh absent       `model` without the feature passes the lints, and says how to get it
#
#   ci/model/distributed.sh short        the tests that `cargo test --workspace` leaves out, because they need the feature
#   ci/model/distributed.sh bench        time, CPU time and memory against the targets. Needs two idle cores for four minutes
# shellcheck disable=SC2016 # the dollars in quotes are jq's
source "$(dirname "$0")/../env.sh"
need jq

# What must not depend on the processes.
readonly RESULT='del(.scopes[] | .seconds, .peak_bytes, .processes, .resumed, .sequential)'

short() {
    cargo test --locked -p model --features distributed --test all -- distributed:: releases::
}

tests() {
    cargo test --locked -p model --features distributed --test all -- distributed:: --ignored --test-threads 2
}

absent() {
    local said code=0
    need_component clippy clippy
    cargo clippy --locked -p model -- -D warnings
    said=$(cargo run --quiet --locked -p model -- check quorum --processes 2 2>&1) || code=$?
    [[ $code == 2 && $said == *'--features distributed'* ]] || fail "without the feature, --processes ends with $code: $said"
    echo "without the feature, model says how to get it"
}

namespaces() {
    [[ $EUID -eq 0 ]] || fail "only root may have network namespaces: sudo ci/model/distributed.sh"
    need ip iproute2
    local model=${MODEL:-$(built model --features distributed)}
    # Everything that is started or changed ends with these namespaces.
    unshare --net --mount --pid --fork --mount-proc --kill-child ci/model/distributed.sh inside "$(realpath "$model")"
}

# start_machines ARGUMENT...: starts `model check` on each machine, in a directory of its own.
start_machines() {
    pids=()
    for machine in 0 1 2 3; do
        (cd "m$machine" && exec ip netns exec "m$machine" "$model" check "$@" --json --hosts ../hosts --process "$machine" >out 2>err) &
        pids+=($!)
    done
}

# all_end_with CODE
all_end_with() {
    for machine in 0 1 2 3; do
        code=0
        wait "${pids[machine]}" || code=$?
        ((code == $1)) || fail "process $machine ended with exit code $code, and not $1: $(cat "m$machine/err")"
    done
}

# all_report_as_one SCOPE...
all_report_as_one() {
    all_end_with 0
    "$model" check "$@" --json --processes 1 2>/dev/null | jq "$RESULT" >expected
    for machine in 0 1 2 3; do
        jq "$RESULT" "m$machine/out" | diff expected - || fail "process $machine has another result than one process alone"
    done
}

inside() {
    model=$1 work=$(mktemp -d)
    trap 'cd / && rm -rf "$work"' EXIT
    mkdir -p /run/netns && mount -t tmpfs machines /run/netns
    cd "$work"
    ip link set lo up
    # The bridge leads nowhere else.
    ip link add bridge up type bridge
    for machine in 0 1 2 3; do
        mkdir "m$machine"
        ip netns add "m$machine"
        ip link add "port$machine" master bridge up type veth peer name eth netns "m$machine"
        ip -n "m$machine" address add "192.0.2.1$machine/24" dev eth
        ip -n "m$machine" link set eth up
        echo "192.0.2.1$machine:7300" >>hosts
    done

    local scopes=(quorum members-lease replaced lost-disk renewal)
    start_machines "${scopes[@]}"
    all_report_as_one "${scopes[@]}"
    echo "four processes in network namespaces give the figures of one"

    # No packet says that the machine is gone.
    start_machines agreement --checkpoint saved --checkpoint-every 0.01
    until compgen -G 'm2/saved/*.checkpoint' | grep -v -- '-00000[12]-' >/dev/null; do
        kill -0 "${pids[2]}" || fail "process 2 ended before its third checkpoint: $(cat m2/err)"
        sleep 0.01
    done
    ip link set port2 down
    all_end_with 14
    for machine in 0 1 3; do
        grep -q 'process 2 (192.0.2.12:7300) has been silent' "m$machine/err" || fail "process $machine says: $(cat "m$machine/err")"
    done
    ip link set port2 up
    start_machines agreement --checkpoint saved --resume
    all_report_as_one agreement
    echo "a cut cable stops them all, and the search is resumed from each machine's own directory"
}

# measure RUN SCOPE OPTION VALUE: the times include the children's, and the memory is that of the largest process.
measure() {
    local run=$work/$1
    /usr/bin/time -o "$run.time" -f '{"seconds": %e, "user": %U, "system": %S, "kib": %M}' \
        "$model" check "model/distributed/bench/$2.toml" --json "$3" "$4" >"$run.report" 2>"$run.told" || fail "$2 $3 $4: $(cat "$run.told")"
    jq -c --arg options "$3 $4" --slurpfile time "$run.time" \
        '.scopes[0] + $time[0] | . + {options: $options, cpu: (.user + .system)}' "$run.report" >"$run.json"
}

bench() {
    [[ -x /usr/bin/time ]] || need /usr/bin/time time
    model=${MODEL:-$(built model --features distributed)} work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    measure 0 speed --workers 1
    measure 1 speed --processes 1
    measure 2 speed --processes 2
    # Memory does not depend on what else runs.
    measure 3 memory --processes 1 &
    measure 4 memory --processes 4
    wait $!
    jq -rs '
        def to($digits): pow(10; $digits) as $unit | . * $unit | round / $unit;
        def row: "| \(map(tostring) | join(" | ")) |";
        def target($what; $measured; $is_met): [$what, ($measured | to(2)), if $is_met then "met" else "MISSED" end] | row;
        "| scope | options | state sets | seconds | CPU seconds | largest process, MiB | CPU µs a set | bytes sent a set |",
        "| --- | --- | ---: | ---: | ---: | ---: | ---: | ---: |",
        (.[] | ["`\(.name)`", "`\(.options)`", .distinct, (if .name == "speed.toml" then .seconds | to(1) else "" end),
            (.cpu | to(1)), (.kib / 1024 | to(0)), (.cpu * 1e6 / .distinct | to(0)),
            (([.processes[]?.sent_bytes] | add // 0) / .distinct | to(0))] | row),
        "",
        "| target | measured | |",
        "| --- | ---: | --- |",
        (.[1].seconds / .[2].seconds | target("two processes are at least 1.5 times as fast as one"; .; . >= 1.5)),
        (.[2].cpu / .[0].cpu | target("they take at most 1.5 times the CPU time of the local search"; .; . <= 1.5)),
        (.[4].kib / .[3].kib | target("none of four needs more than 0.35 of the memory of one"; .; . <= 0.35)),
        "",
        (.[3] | "\(.name): \(.kib * 1024 / .distinct | to(0)) bytes of memory a set; \(.processes[0].local_bytes / 1048576 | to(0)) MiB of local states;"
            + " \(.sequential) sequential sets, so at most \(.distinct / .sequential | to(0)) times as fast")
    ' "$work"/[0-4].json | tee "$work/tables"
    ! grep -q MISSED "$work/tables" || fail "a target is missed"
}

case ${1:-} in
    '')
        tests
        namespaces
        absent
        ;;
    short | tests | namespaces | absent | bench | inside) "$@" ;;
    *) fail "usage: ci/model/distributed.sh [short | tests | namespaces | absent | bench]" ;;
esac
