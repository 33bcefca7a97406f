#!/usr/bin/env bash
# Puts bugs into the handlers, one at a time, and has the default `model check` find and explain each. It works on a copy of the
# sources, in target/planted-handlers, where it leaves what each check printed.
#
# A bug is a patch in ci/model/planted-handlers/. Its first line says what is wrong, and the one that begins with `Complaint:` has a regular
# expression for what the check must say. `Check:` gives the check arguments, and `Exit:` another exit code: 0 for a change that is safe.
# `Command:` has another command of `model`, for a bug that the default check misses.
# `Harm:` names a scope that `check --skip refinement` adds, and that must find the bug without refinement.
#
# ci/model/planted-handlers.sh NAME...: only these.
source "$(dirname "$0")/../env.sh"
need patch

readonly VIOLATED=10 STUCK=12
names=("$@")
((${#names[@]})) || mapfile -t names < <(basename --suffix .patch ci/model/planted-handlers/*.patch | in_shard)

work=$(realpath -m "${CARGO_TARGET_DIR:-target}/planted-handlers")
rm -rf "$work/sources"
mkdir -p "$work/sources"
# With new times, so that nothing is kept that was built with a patch.
git ls-files -z | tar --create --null --files-from - | tar --extract --touch --directory "$work/sources"

model() (cd "$work/sources" && cargo run --quiet --locked -p model --target-dir "$work/target" -- "$@" --save "$work/runs" 2>&1)

missed=()
for name in "${names[@]}"; do
    patch=ci/model/planted-handlers/$name.patch log=$work/$name.log code=0
    [[ -f $patch ]] || fail "there is no $patch"
    read -ra arguments <<<"$(sed -n 's/^Check:/check/p; s/^Command://p' "$patch")"
    expected=$(sed -n 's/^Exit: //p' "$patch")
    patch --quiet --directory "$work/sources" --strip 1 <"$patch"
    model "${arguments[@]:-check}" >"$log" || code=$?
    harm=$(sed -n 's/^Harm: //p' "$patch")
    if [[ -n $harm ]]; then
        model check "$harm" --skip refinement >"$work/$name.harm.log" || true
        grep -q VIOLATED "$work/$name.harm.log" || missed+=("$work/$name.harm.log")
    fi
    patch --quiet --reverse --directory "$work/sources" --strip 1 <"$patch"
    if [[ $code =~ ^(${expected:-$VIOLATED|$STUCK})$ ]] && grep -qE "$(sed -n 's/^Complaint: //p' "$patch")" "$log"; then
        echo "$name: exit code $code$(grep -m 1 VIOLATED "$log" | sed 's/ .*VIOLATED//')"
    else
        missed+=("$log")
    fi
done
((${#missed[@]} == 0)) || fail "some changes did not get the expected verdict: see ${missed[*]}"
