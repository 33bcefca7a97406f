#!/usr/bin/env bash
# docs/change.md, command by command, on a copy of the sources in target/change. A command must succeed, unless its comment says
# `exits with CODE`. One that runs `until Ctrl-C` must print a link to a page that it serves.
source "$(dirname "$0")/../env.sh"
need curl

page=$PWD/docs/change.md
work=$(realpath -m "${CARGO_TARGET_DIR:-target}/change")
rm -rf "$work/sources"
mkdir -p "$work/sources"
# With new times, so that nothing is kept that was built with a patch.
git ls-files -z | tar --create --null --files-from - | tar --extract --touch --directory "$work/sources"
cd "$work/sources"
git init --quiet
export CARGO_TARGET_DIR=$work/target
said=$work/said

serve() {
    local server link=''
    bash -c "exec $1 --address 127.0.0.1:0" >"$said" &
    server=$!
    while [[ -z $link ]] && kill -0 "$server"; do
        sleep 1
        link=$(grep -om 1 'http://[^ #]*' "$said" || true)
    done
    cat "$said"
    curl --silent --fail --noproxy '*' --output /dev/null "$link" || link=''
    kill "$server"
    [[ -n $link ]] || fail "'$1' serves no page"
}

: >"$work/all"
# shellcheck disable=SC2016 # the backticks are Markdown's
mapfile -t lines < <(sed -n '/^```sh$/,/^```$/{/^```/!p}' "$page")
for line in "${lines[@]}"; do
    echo "\$ $line"
    if [[ $line == *'# until Ctrl-C' ]]; then
        serve "${line%#*}"
        continue
    fi
    code=0 expected=0
    [[ $line != *'# exits with '* ]] || expected=${line##* }
    eval "$line" >"$said" || code=$?
    tee -a "$work/all" <"$said"
    ((code == expected)) || fail "that command ended with exit code $code, and the page says $expected"
done
for text in 'not interchangeable' "'refinement' is violated" "'learnt is chosen' is violated" '[10, 20, 30]' 'change:'; do
    grep -qF "$text" "$work/all" || fail "no command printed: $text"
done
echo "the ${#lines[@]} commands of docs/change.md do what it says"
