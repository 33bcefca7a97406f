#!/usr/bin/env bash
# The project's pages in a real browser. Whatever is read must stand out and fit, wide and narrow, light and dark.
#
# ci/model/browser.sh [explorer|traces|tour|reports|status]: one of them, or all. Screenshots are left in target/browser. Another browser than
# Chromium from the path: CHROMIUM=/path/to/chrome.
source "$(dirname "$0")/../env.sh"
need jq

browser=${CHROMIUM:-}
for name in chromium chromium-browser google-chrome; do
    browser=${browser:-$(command -v "$name" || true)}
done
if [[ -z $browser ]]; then
    need chromium
    browser=$(command -v chromium)
fi

# browse OPTION... URL: opens a page with a fresh profile.
browse() {
    timeout 180 "$browser" --headless --no-sandbox --disable-gpu --disable-quic --no-first-run \
        --disable-background-networking --disable-component-update --disable-sync --disable-default-apps \
        --user-data-dir="${directory:?}/profile-$RANDOM" "$@" 2>>"$directory/browser.log" ||
        { tail "$directory/browser.log" >&2; fail "$browser failed"; }
}

# drive: starts a browser for `open`, `ask`, `await` and `picture`, which speak to it over a pipe, by its DevTools
# protocol, and wait for it for `$TIMEOUT_S`. It ends when descriptor 8 is closed.
drive() {
    number=0 session=
    mkfifo "$directory/to" "$directory/from"
    "$browser" --headless --no-sandbox --disable-gpu --no-first-run --disable-background-networking --hide-scrollbars \
        --user-data-dir="$directory/profile" --remote-debugging-pipe about:blank \
        3<"$directory/to" 4>"$directory/from" >/dev/null 2>"$directory/browser.log" &
    exec 8>"$directory/to" 9<"$directory/from"
}
# call METHOD [PARAMETERS]: what the browser answers is in $answer.
call() {
    number=$((number + 1))
    jq -cnj --argjson id "$number" --arg method "$1" --argjson params "${2:-{\}}" --arg session "$session" \
        '{$id, $method, $params} + if $session == "" then {} else {sessionId: $session} end' >&8
    printf '\0' >&8
    while IFS= read -r -t "${TIMEOUT_S:?}" -d '' answer <&9; do
        [[ $answer == "{\"id\":$number,"* ]] || continue
        [[ $answer != *'"error":'* ]] || fail "$1: ${answer:0:500}"
        return
    done
    tail "$directory/browser.log" >&2
    fail "$1: the browser does not answer"
}
# ask EXPRESSION: what it is in the page, in $told.
ask() {
    call Runtime.evaluate "$(jq -n --arg e "$1" '{expression: $e, returnByValue: true}')"
    told=$(jq -r '.result.result.value' <<<"$answer")
}
# await EXPRESSION WHAT: until it is true in the page.
await() {
    local begun=$SECONDS
    until ask "$1" && [[ $told == true ]]; do
        ((SECONDS - begun < TIMEOUT_S)) || { ask 'document.body.innerText' && echo "$told" >&2; fail "$2"; }
        sleep 0.2
    done
}
# open URL: in a page of its own, to which the others then speak.
open() {
    session=
    call Target.createTarget "$(jq -n --arg url "$1" '{$url}')"
    call Target.attachToTarget "$(jq '{targetId: .result.targetId, flatten: true}' <<<"$answer")"
    session=$(jq -r .result.sessionId <<<"$answer")
    call Page.bringToFront
}
# picture FILE [false]: a screenshot of the whole page, or else of the window.
picture() {
    call Page.captureScreenshot "{\"captureBeyondViewport\":${2:-true}}"
    jq -r .result.data <<<"$answer" | base64 -d >"$1"
    echo "$1"
}

# leave: ends the server that `serve` has started.
leave() {
    [[ -z ${explorer:-} ]] || kill "$explorer" 2>/dev/null || true
    wait "${explorer:-}" 2>/dev/null || true
    explorer=
}
# serve ARGUMENT...: starts `model explore`, whose links are then in $theirs_link and, if it has a scope, in $own_link.
serve() {
    local begun=$SECONDS
    : >"$directory/link"
    "${model:?}" explore "$@" --address 127.0.0.1:0 >"$directory/link" 2>"$directory/err" &
    explorer=$!
    until [[ -s $directory/link ]]; do
        kill -0 "$explorer" 2>/dev/null || { cat "$directory/err" >&2; fail "model explore has ended"; }
        ((SECONDS - begun < TIMEOUT_S)) || fail "model explore prints no link"
        sleep 0.1
    done
    theirs_link=$(sed -n '1s/.* //p' "$directory/link") own_link=$(sed -n '2s/.* //p' "$directory/link")
}
# shellcheck disable=SC2329 # traps call it
end_exploring() {
    leave
    exec 8>&- || true
    wait 2>/dev/null || true
    rm -rf "$directory"
}

# The pages of `model explore` at the counterexample of a variant for each property. Both name the property that is broken there and say why, and of
# no property do they say that it holds, there or a step before or after.
explorer() (
    readonly VARIANTS=(lowest-view hole-filled-with-anything new-update-in-reported-slot thesis-bare-decided-range applied-across-gap
        log-replayed-twice failed-write-reported-done accept-before-durable minority-vote-ignored read-by-role thesis-refusal-quits
        promises-below no-retry thesis-grant-forgotten)
    readonly DIAGRAM=('server 2' 'crashes and restarts' 'holds the lease' 'Grant(' 'forgets its grant to server 0')
    readonly TIMEOUT_S=60
    local into=target/browser/explorer
    mkdir -p "$into"

    model=$(built model)
    directory=$(mktemp -d)
    trap end_exploring EXIT

    # visit FILE: opens our own page at a saved run.
    visit() {
        serve --path "$1"
        open "$own_link"
    }
    # look NAME WIDTH SCHEME: a screenshot of our own page. Nothing is wider than the window.
    look() {
        call Emulation.setDeviceMetricsOverride "$(jq -n --argjson width "$2" '{$width, height: 1000, deviceScaleFactor: 1, mobile: false}')"
        call Emulation.setEmulatedMedia "$(jq -n --arg value "$3" '{features: [{name: "prefers-color-scheme", $value}]}')"
        sleep 0.3
        ask 'document.documentElement.scrollWidth <= innerWidth'
        [[ $told == true ]] || fail "$variant: the page is wider than $2 pixels"
        picture "$into/$1.png"
    }
    # shows TEXT WHAT: waits until our own page's verdict says so.
    shows() {
        await "document.getElementById('verdict').innerText.includes($(jq -n --arg text "$1" '$text'))" "$variant: $2"
    }
    # own: reads our own page: the reason, a step before, a step further, the rule, and the way to the same state.
    own() {
        local all
        shows "Violated here: $property. " "our page does not say that $property is broken"
        if [[ $variant == lowest-view ]]; then
            ask '["#lanes .vote", "#lanes .chosen", "#steps .mark", "#key .lease[hidden]"].every((mark) => document.querySelector(mark))'
            [[ $told == true ]] || fail "$variant: votes, chosen values or the first step outside the proof are not marked, or the key has leases"
        fi
        look "$variant" 1300 light
        ask 'document.getElementById("where").textContent' && all=$told
        ask 'document.getElementById("back").click()'
        await "document.getElementById('where').textContent !== '$all'" "$variant: there is no way back"
        ask 'document.getElementById("verdict").innerText'
        ! grep -F "Violated here: $property" <<<"$told" || fail "$variant: our page says so a step before, too"
        ask 'document.getElementById("forward").click()'
        shows "Violated here: $property. " "there is no way forward"
        ask 'document.getElementById("meant").click()'
        await '/(Step \d+|None: )/.test(document.getElementById("answer").innerText)' "$variant: no word on this build's rules"
        ask 'document.querySelector("#steps button").click()'
        shows 'Nothing has happened yet' "the beginning cannot be selected"
        ask 'document.querySelectorAll(".next button").length > 0 && document.querySelector(".next button").click()'
        await 'document.getElementById("where").textContent === "1 of 1 step"' "$variant: no step can be chosen"
        ask 'history.go(-2)'
        shows "Violated here: $property. " "the browser's own way back does not lead there"
    }
    # select PLACE: clicks on a step of the path in stateright's page, counted from its end.
    select_step() {
        ask "[...document.querySelectorAll('.path-list a')].at($1).click()"
        await "[...document.querySelectorAll('.path-list a')].at($1).classList.contains('is-selected-state')" "$variant: step $1 cannot be selected"
    }
    # honest WHERE: no property is said to hold; what the page says is in $told.
    honest() {
        ask 'document.body.innerText'
        ! grep -E 'holds: |✅' <<<"$told" || fail "$variant: $1, the page says this though nobody has searched"
    }
    # fits NAME: a screenshot of stateright's page. The whole diagram is visible in a window of 1,400 pixels.
    fits() {
        call Emulation.setDeviceMetricsOverride '{"width":1400,"height":1000,"deviceScaleFactor":1,"mobile":false}'
        await 'innerWidth === 1400 && document.querySelector("svg.diagram") !== null' "$1: stateright's page has no diagram"
        picture "$into/$1-stateright.png" false
        ask '(svg => Math.floor(svg.getBoundingClientRect().right -
            Math.min(innerWidth, svg.parentElement.getBoundingClientRect().right)))(document.querySelector("svg.diagram"))'
        ((told <= 0)) || fail "$1: stateright's page cuts $told pixels off the diagram"
    }
    # theirs: the same of stateright's page, which the first printed link and the top of our page lead to.
    theirs() {
        ask 'document.querySelector("header #explorer").href'
        [[ $told == "$theirs_link" ]] || fail "$variant: our page links to $told, and not to $theirs_link"
        open "$theirs_link"
        fits "$variant"
        ask '(list => list.start + list.children.length - 1)(document.querySelector(".path-list"))'
        [[ $told == "$(jq '.steps | length' "$directory/$variant.json")" ]] || fail "$variant: its last step has the number $told"
        ask 'document.querySelectorAll("nav input").forEach((box) => box.click())'
        honest 'at the counterexample'
        grep -q "⚠️ Violated in this state: $property\. [A-Z]" <<<"$told" || fail "$variant: no reason why $property is broken"
        # Once among what was found anywhere, and once among what this state breaks.
        (($(grep -c "⚠️ *Counterexample found: *Always $property\$" <<<"$told") == 2)) ||
            fail "$variant: $property is not listed as broken"
        ask 'document.getElementById("picture").textContent' && diagram=$told

        select_step -2
        honest 'a step before'
        ! grep "Violated in this state: $property" <<<"$told" || fail "$variant: the page says so a step before, too"

        select_step -1
        await 'document.querySelector("nav ul:last-child a[href]") !== null' "$variant: no next step is offered"
        ask 'const steps = document.querySelectorAll(".path-list a").length; document.querySelector("nav ul:last-child a[href]").click(); steps'
        await "document.querySelectorAll('.path-list a').length === $((told + 1))" "$variant: no step leads on"
        honest 'a step further'
    }

    drive
    for variant in "${VARIANTS[@]}"; do
        code=0
        "$model" check --variant "$variant" --save "$directory/$variant.json" >/dev/null 2>&1 || code=$?
        ((code == 10)) || fail "model check --variant $variant ended with exit code $code"
        property=$(jq -r '.property | sub("recoverability"; "progress")' "$directory/$variant.json")
        visit "$directory/$variant.json"
        own
        if [[ $variant == thesis-grant-forgotten ]]; then
            look dark 1300 dark
            look narrow 390 light
            look narrow-dark 390 dark
        fi
        theirs
        leave
        echo "$variant: both pages say that '$property' is broken"
    done
    # The last one.
    for word in "${DIAGRAM[@]}"; do
        grep -qF "$word" <<<"$diagram" || fail "$variant: the diagram does not say '$word'"
    done

    # The README's example, on a small laptop. The browser's own bars take some of its 768 pixels.
    serve --variant grant-forgotten
    open "$theirs_link"
    call Emulation.setDeviceMetricsOverride '{"width":1366,"height":680,"deviceScaleFactor":1,"mobile":false}'
    await 'innerWidth === 1366 && document.querySelector("svg.diagram") !== null' "stateright's page has no diagram"
    picture "$into/laptop-stateright.png" false
    ask '[...document.querySelectorAll("svg.diagram text")].find((it) => it.textContent.startsWith("violated here")).getBoundingClientRect().bottom | 0'
    ((told <= 680)) || fail "the diagram's violation is $told pixels down, and so below a laptop's screen"
    leave

    # Five servers make the widest diagram.
    serve majorities --variant thesis-quorum-half
    open "$theirs_link"
    fits five-servers
    leave

    # Without a variant, stateright's page ends with the properties shown as holding.
    serve members-lease
    open "$theirs_link"
    await '/No verdict yet: +Always agreement/.test(document.body.innerText)' "stateright's page lists no properties"
    honest 'before the search'
    ask 'document.querySelector("nav button").click()'
    await '/Safety holds: +Always lease exclusivity/.test(document.body.innerText)' "stateright's page gives no verdict"
    picture "$into/holds-stateright.png" false
    leave

    # The tour asks, and then answers.
    visit "$directory/$variant.json"
    await 'document.getElementById("steps").children.length > 1' "our page shows no run"
    ask 'document.getElementById("begin").click()'
    await '/enough to lead\?/.test(document.querySelector("#tour .asked")?.textContent)' "the tour has no question"
    ask 'document.getElementById("tour").innerText + document.getElementById("verdict").innerText'
    ! grep -E '^No|Violated here' <<<"$told" || fail "the tour answers before anybody has thought"
    ask 'document.querySelector("#tour button").click()'
    await '/^No\. /m.test(document.getElementById("tour").innerText)' "the tour does not answer"
    shows 'Violated here: agreement. ' "the tour does not show what happens"

    # A variant that breaks nothing in a scope has no run there.
    ask 'location.hash = "#/thesis-quorum-half/forwarding"'
    shows 'This cannot be shown: the variant violates no property in this scope' "our page does not say why there is no run"
    ask 'document.getElementById("story").textContent + document.getElementById("back").checkVisibility()'
    [[ $told == 'Nothing to showfalse' ]] || fail "our page goes on as if there were a run: $told"
    leave

    # The same as a file, which has nobody to ask.
    "$model" explore --variant "$variant" --export "$directory/page.html"
    (($(stat -c %s "$directory/page.html") < 5000000)) || fail "the exported page has 5 MB or more"
    open "file://$directory/page.html"
    call Network.enable
    call Network.emulateNetworkConditions '{"offline":true,"latency":0,"downloadThroughput":0,"uploadThroughput":0}'
    shows "Violated here: $property. " "the exported page does not find the run"
    ask 'document.getElementById("where").textContent'
    [[ $told == "$(jq '.steps | length' "$directory/$variant.json") of"* ]] || fail "the exported page finds another run: $told"
    look exported 1300 light
)

# A saved trace of each sampler and of the small models, on a small laptop. stateright's page lists the steps of the file, and has the selected
# one on the screen with its explanation and its row of the diagram. An export plays those steps.
traces() (
    readonly TIMEOUT_S=30 LONG_STEPS=2000 OPENS_WITHIN_MS=5000
    local into=target/browser/traces
    mkdir -p "$into"
    model=$(built model)
    directory=$(mktemp -d)
    trap end_exploring EXIT

    # The browser's own bars take some of the 768 pixels.
    open_on_laptop() {
        open about:blank
        call Emulation.setDeviceMetricsOverride '{"width":1366,"height":680,"deviceScaleFactor":1,"mobile":false}'
        call Page.navigate "$(jq -n --arg url "$1" '{$url}')"
    }
    # selected NUMBER: waits until that step is selected, and can be seen in the list, in the diagram and in words.
    selected() {
        await "(() => {
            const listed = document.querySelectorAll('.path-list a')[$1 + 1], told = [...document.querySelectorAll('.told b')].find((it) => it.textContent === 'Step $1');
            const row = [...document.querySelectorAll('#diagram text[x=\"10\"]')].find((it) => it.textContent === '$1');
            const isSeen = (one, within) => {
                const [box, frame] = [one, within].map((it) => it.getBoundingClientRect()), middle = (box.top + box.bottom) / 2;
                return frame.top <= middle && middle <= Math.min(frame.bottom, innerHeight);
            };
            return Boolean(listed?.classList.contains('is-selected-state') && told && row) && isSeen(listed, listed.closest('ol')) &&
                isSeen(told.parentElement.parentElement.firstChild, told.closest('div')) && isSeen(row, document.getElementById('diagram')) &&
                isSeen(row, document.querySelector('#diagram .selected')) && document.documentElement.scrollHeight <= innerHeight;
        })()" "$name: step $1 is not on the screen with its explanation and its row"
    }
    # has_the_steps SELECTOR SKIPPED: these elements, after the first few, begin with the steps of the file.
    has_the_steps() {
        ask "JSON.stringify([...document.querySelectorAll('$1')].slice($2).map((it) => it.firstChild.textContent.replace(/^\\d+\\. /, '')))"
        [[ $(jq -c . <<<"$told") == "$(jq -c '[.steps[].words[0]]' "$file")" ]] || fail "$name: the page has other steps than the file"
    }
    # shown NAME COMMAND...: saves a trace, and looks at it in stateright's page and in an export.
    shown() {
        local name=$1 file=$directory/$1.json steps begun took
        "$model" "${@:2}" --save "$file" >/dev/null 2>&1 || (($? == 10)) || fail "model ${*:2} has failed"
        steps=$(jq '.steps | length' "$file")
        [[ $name != two-thousand ]] || ((steps >= LONG_STEPS)) || fail "$name has only $steps steps"
        begun=${EPOCHREALTIME/./}
        serve --path "$file"
        open_on_laptop "$theirs_link"
        selected "$steps"
        took=$(((${EPOCHREALTIME/./} - begun) / 1000))
        ((took < OPENS_WITHIN_MS)) || fail "$name takes $took ms to open"
        has_the_steps '.path-list a' 2
        picture "$into/$name.png" false
        ask "document.querySelectorAll('.path-list a')[$((steps / 2 + 2))].click()"
        selected $((steps / 2 + 1))
        picture "$into/$name-middle.png" false
        ask 'document.querySelector(".main-flex-right > .font-small").innerText'
        [[ $told == *': '* && $told != *['{@']* ]] || fail "$name: the state is not in words: $told"
        if ((steps > 1)); then
            ask 'document.body.dispatchEvent(new KeyboardEvent("keydown", {keyCode: 38}))'
            selected $((steps / 2))
        fi
        ask "location.hash = '#/steps/0/999'"
        await 'document.getElementById("problem").innerText.startsWith("Step 1 of this link is not possible")' "$name: no word on an impossible link"
        leave

        "$model" explore --path "$file" --export "$directory/$name.html" 2>/dev/null
        open_on_laptop "file://$directory/$name.html"
        await "document.getElementById('where')?.textContent.startsWith('$steps of')" "$name: the export does not play $steps steps"
        has_the_steps '#steps button' 1
        picture "$into/$name-export.png" false
        echo "$name: $steps steps, opened in $took ms"
    }

    drive
    shown scope check --variant grant-forgotten
    shown guided simulate --scope lease-restart --variant grant-forgotten --seed 3 --threads 1
    shown no-variant simulate --scope lease-rounds --walks 1 --seed 3 --threads 1
    shown timed simulate --timed --variant thesis-promise-despite-lease --seed 7 --walks 500
    shown long simulate --long --variant thesis-promise-despite-lease --seed 7 --walks 500
    shown timely-quorum simulate --timely-quorum --variant doubt-unseats --seed 7 --walks 200
    shown two-thousand simulate --long --seed 7 --first 21 --walks 1
    shown small-model decisions --variant numbers-shared
    shown whole-servers decisions --variant hung-leader-stays
    shown patience decisions --variant syncs-unknown
)

# The tour's file, played to its end without a network.
tour() (
    readonly TIMEOUT_S=20
    readonly ENDS=(agreement agreement agreement 'lease exclusivity' reads '')
    local into=target/browser/tour stop=0 verdict
    mkdir -p "$into"
    directory=$(mktemp -d)
    trap 'exec 8>&-; wait; rm -rf "$directory"' EXIT
    drive
    open "file://$PWD/docs/tour.html"
    call Emulation.setDeviceMetricsOverride '{"width":1300,"height":900,"deviceScaleFactor":1,"mobile":false}'
    for broken in "${ENDS[@]}"; do
        stop=$((stop + 1)) verdict=${broken:+Violated here: $broken.}
        await "/^Tour, $stop of ${#ENDS[@]}:[^]*\\?\\s+Show what would happen$/.test(document.getElementById('tour')?.innerText)" "stop $stop asks no question"
        ask 'document.querySelector("main").innerText'
        [[ $told != *'Violated here'* && $told != *'It should take'* ]] || fail "stop $stop answers before anybody has thought"
        picture "$into/$stop-question.png"
        ask 'document.querySelector("#tour button").click()'
        await "document.getElementById('forward').disabled && document.getElementById('verdict').innerText.startsWith('${verdict:-No checked property is violated}')" \
            "stop $stop does not end with '${verdict:-No checked property is violated}'"
        if [[ -n $broken ]]; then
            ask 'document.getElementById("meant").click()'
            await '/Step \d+/.test(document.getElementById("answer").innerText)' "stop $stop names no rule"
        fi
        picture "$into/$stop-answer.png"
        ask 'document.querySelector("#steps button").click()'
        await 'document.getElementById("back").disabled' "stop $stop does not go back to its beginning"
        ask 'document.getElementById("tour").innerText'
        [[ $told != *'Show what would happen'* ]] || fail "stop $stop hides its answer at an earlier step"
        ask 'document.querySelector("#onward button")?.click()'
    done
    await 'document.getElementById("onward").innerText.includes("That was the tour")' "the tour has no end"
    ask 'performance.getEntriesByType("resource").length'
    ((told == 0)) || fail "the tour's file loads something"
    echo "the tour plays to its end: $into"
)

# The model's HTML reports: they ask for nothing, and nothing overflows or covers something else. What is measured is measured in the page, by
# a script that is added to a copy of it; the report itself has none.
reports() (
    need_solver z3
    local into=target/browser/reports
    mkdir -p "$into"
    model=$(built model)
    directory=$(mktemp -d)
    trap 'rm -rf "$directory"' EXIT

    code=0
    "$model" check --variant grant-forgotten --save "$directory/found.json" --report "$into" >/dev/null || code=$?
    ((code == 10)) || fail "model check --variant grant-forgotten --report ended with exit code $code"
    "$model" variants grant-forgotten lowest-view promise-before-durable late-copy-extends --report "$into" >/dev/null ||
        fail "model variants --report failed"

    code=0
    "$model" prove --drop promise:no-lease --report "$into" >/dev/null || code=$?
    ((code == 10)) || fail "model prove --drop promise:no-lease --report ended with exit code $code"

    # complete REPORT PART...: it has every part, and wants to load nothing.
    complete() {
        local report=$1 part
        shift
        for part in 'prefers-color-scheme' "$@"; do
            grep -q "$part" "$report" || fail "$report: there is no $part"
        done
        if grep -Eo '<script|src=|@import|url\(.?http|<iframe|rel=.stylesheet' "$report"; then
            fail "$report wants to load something"
        fi
    }
    readonly RUNS=('id=.errata.' 'id=.limits.' '<svg ' 'holds the lease of view')
    complete "$into/prove.html" 'id=.counterexamples.' 'id=.obligations.' 'id=.machines.' 'id=.sources.'
    complete "$into/check.html" "${RUNS[@]}" 'id=.scopes.' 'id=.properties.' 'id=.probes.' 'id=.variants.'
    complete "$into/variants.html" "${RUNS[@]}" 'id=.table.' 'id=.controls.' 'id=.counterexamples.'

    # The copy: a script of its own may run, and tells the page that frames it what it finds. In a frame the width is that
    # which was asked for; a window is never narrower than 500.
    cat >"$directory/script.html" <<'SCRIPT'
<script>
addEventListener("load", () => setTimeout(() => parent.postMessage(JSON.stringify(measure()), "*"), 500));
const measure = () => {
document.querySelectorAll("details").forEach((folded) => folded.open = true);
const box = (element) => element.getBoundingClientRect();
const wrong = [];
if (document.documentElement.scrollWidth > innerWidth) {
  wrong.push(`the page is ${document.documentElement.scrollWidth} wide in a window of ${innerWidth}`);
}
// Words of a diagram lie within it and on no other words.
for (const svg of document.querySelectorAll("svg.diagram")) {
  const frame = box(svg), texts = [...svg.querySelectorAll("text")];
  texts.forEach((text, place) => {
    const a = box(text);
    if (a.right > frame.right || a.left < frame.left || a.bottom > frame.bottom) wrong.push(`outside: ${text.textContent}`);
    for (const other of texts.slice(place + 1)) {
      const b = box(other);
      const across = Math.min(a.right, b.right) - Math.max(a.left, b.left);
      const down = Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top);
      if (across > 1 && down > 3) wrong.push(`'${text.textContent}' lies on '${other.textContent}'`);
    }
  });
}
// Only what may scroll by itself is wider than its place.
for (const element of document.querySelectorAll("main *, header *")) {
  const scrolls = element.closest(".scroll");
  if (!scrolls && !element.closest("svg") && element.scrollWidth > element.clientWidth + 1 && element.clientWidth > 0) {
    wrong.push(`${element.tagName} is wider than its place: ${element.textContent.slice(0, 60)}`);
  }
}
// What is read stands out from what it is written on (WCAG 2.2 AA: 4.5).
const light = (colour) => {
  const [r, g, b] = colour.match(/[\d.]+/g).map((part) => {
    const c = part / 255;
    return c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4;
  });
  return 0.2126 * r + 0.7152 * g + 0.0722 * b;
};
const paper = light(getComputedStyle(document.body).backgroundColor);
const contrast = (colour) => {
  const ink = light(colour);
  return (Math.max(paper, ink) + 0.05) / (Math.min(paper, ink) + 0.05);
};
for (const element of document.querySelectorAll("p, a, .good, .bad, .faint, dt, code, svg text")) {
  if (element.closest("svg") && element.tagName !== "text") continue;
  const style = getComputedStyle(element);
  const ratio = contrast(element.closest("svg") ? style.fill : style.color);
  if (ratio < 4.5) wrong.push(`contrast ${ratio.toFixed(1)}: ${element.textContent.slice(0, 40)}`);
}
// The policy that would have stopped it is not in the copy.
for (const entry of performance.getEntriesByType("resource")) wrong.push(`asks for ${entry.name}`);
const ids = [...document.querySelectorAll("[id]")].map((element) => element.id);
const twice = ids.filter((id, place) => ids.indexOf(id) !== place);
if (twice.length) wrong.push(`used twice: ${twice.join(", ")}`);
return {
  width: innerWidth, dark: paper < 0.2, diagrams: document.querySelectorAll("svg.diagram").length,
  wrong: [...new Set(wrong)],
};
};
</script>
SCRIPT
    cat >"$directory/frame.html" <<'FRAME'
<!DOCTYPE html>
<meta name="color-scheme" content="light dark">
<pre id="measured"></pre>
<script>
addEventListener("message", (message) => document.getElementById("measured").textContent = message.data);
const frame = document.createElement("iframe");
frame.style = `border: 0; width: ${location.hash.slice(1)}px; height: 4000px`;
frame.src = "measured.html";
document.body.append(frame);
</script>
FRAME

    # look REPORT NAME WIDTH SCHEME: takes a screenshot of the report, and measures the copy. The proof has no diagrams.
    look() {
        local report=$into/$1.html name=$1-$2 width=$3 scheme=$4 found
        # 0 is dark and 1 is light.
        local diagrams=1
        [[ $1 != prove ]] || diagrams=0
        local options=(--window-size="$width,4000" --hide-scrollbars --blink-settings=preferredColorScheme="$scheme")
        browse "${options[@]}" --screenshot="$(realpath "$into")/$name.png" "file://$(realpath "$report")" >/dev/null
        sed 's/<meta http-equiv=.Content-Security-Policy.[^>]*>//' "$report" |
            cat - "$directory/script.html" >"$directory/measured.html"
        browse "${options[@]}" --virtual-time-budget=5000 --dump-dom "file://$directory/frame.html#$width" \
            >"$directory/$name.html"
        found=$(grep -o '<pre id="measured">.*</pre>' "$directory/$name.html" |
            sed 's/<[^>]*>//g; s/&gt;/>/g; s/&lt;/</g; s/&amp;/\&/g')
        echo "$name: $found"
        [[ -n $found ]] || fail "$report: $name could not be measured"
        jq -e --argjson dark "$((1 - scheme))" --argjson width "$width" --argjson diagrams "$diagrams" \
            '.width == $width and .dark == ($dark == 1) and .diagrams >= $diagrams and (.wrong | length) == 0' \
            <<<"$found" >/dev/null || fail "$report: $name is not as it should be; see $into/$name.png"
    }
    for report in check variants prove; do
        look "$report" light 1300 1
        look "$report" dark 1300 0
        look "$report" narrow 400 1
        look "$report" narrow-dark 400 0
    done
    echo "the reports ask for nothing and nothing overflows: $into"
)

# A server's status page while the leader is killed: it shows the whole cluster, goes on by itself, and nothing overflows; text that
# looks like markup stays text.
status() (
    readonly TIMEOUT_S=60
    local into=target/browser/status
    mkdir -p "$into"
    cluster=$(built leasehold)
    directory=$(mktemp -d)
    demo=
    # shellcheck disable=SC2329 # the trap calls it
    cleanup() {
        [[ -z $demo ]] || kill "$demo" 2>/dev/null || true
        exec 8>&- || true
        wait 2>/dev/null || true
        rm -rf "$directory"
    }
    trap cleanup EXIT

    "$cluster" demo >/dev/null 2>"$directory/err" &
    demo=$!
    begun=$SECONDS
    until grep -q 'leasehold status$' "$directory/err" && pages=$(grep -o '^  http://[^ ]*/$' "$directory/err"); do
        kill -0 "$demo" 2>/dev/null || { cat "$directory/err" >&2; fail "the demo has ended"; }
        ((SECONDS - begun < TIMEOUT_S)) || { cat "$directory/err" >&2; fail "the demo does not serve"; }
        sleep 0.1
    done
    mapfile -t pages < <(tr -d ' ' <<<"$pages")
    # As a client of the demo.
    LEASEHOLD_CONFIG=$(sed -n 's/^  export LEASEHOLD_CONFIG=//p' "$directory/err")
    export LEASEHOLD_CONFIG

    drive

    # look NAME WIDTH SCHEME: a screenshot; nothing is wider than its place, and what is read stands out.
    look() {
        call Emulation.setDeviceMetricsOverride "{\"width\":$2,\"height\":1000,\"deviceScaleFactor\":1,\"mobile\":false}"
        call Emulation.setEmulatedMedia "{\"features\":[{\"name\":\"prefers-color-scheme\",\"value\":\"$3\"}]}"
        sleep 1
        ask "$(cat "$directory/measure.js")"
        [[ $told == "$3 " ]] || fail "$1: $told"
        picture "$into/$1.png"
    }
    cat >"$directory/measure.js" <<'MEASURE'
(() => {
const wrong = [];
if (document.documentElement.scrollWidth > innerWidth) wrong.push(`the page is ${document.documentElement.scrollWidth} wide in ${innerWidth}`);
for (const one of document.querySelectorAll("body *")) {
  if (!one.closest(".scroll, svg") && one.clientWidth > 0 && one.scrollWidth > one.clientWidth + 1) wrong.push(`${one.tagName} overflows: ${one.textContent.slice(0, 40)}`);
}
const light = (colour) => { const [r, g, b] = colour.match(/[\d.]+/g).map((part) => { const c = part / 255; return c <= .04045 ? c / 12.92 : ((c + .055) / 1.055) ** 2.4; }); return .2126 * r + .7152 * g + .0722 * b; };
const under = (one) => { const colour = getComputedStyle(one).backgroundColor; return colour === "rgba(0, 0, 0, 0)" ? under(one.parentElement) : light(colour); };
for (const one of document.querySelectorAll("p, h1, h2, td, th, dt, dd, span, time, a")) {
  const [paper, ink] = [under(one), light(getComputedStyle(one).color)];
  const ratio = (Math.max(paper, ink) + .05) / (Math.min(paper, ink) + .05);
  if (one.textContent && ratio < 4.5) wrong.push(`contrast ${ratio.toFixed(1)}: ${one.textContent.slice(0, 40)}`);
}
for (const entry of performance.getEntriesByType("resource")) if (new URL(entry.name).origin !== location.origin) wrong.push(`asks for ${entry.name}`);
return `${under(document.body) > .5 ? "light" : "dark"} ${[...new Set(wrong)].join("; ")}`;
})()
MEASURE

    leader=$("$cluster" status --json | jq -r '.servers | to_entries[] | select(.value.role == "leading") | .key')
    other=$(((leader + 1) % 3))
    open "${pages[$other]}"
    await 'document.getElementById("verdict")?.textContent === "all well"' "the page does not say that all is well"
    await 'document.querySelectorAll("#servers tbody tr").length === 3' "the page does not show three servers"
    await "document.querySelectorAll('#servers tbody tr')[$leader].cells[2].textContent === 'leading'" "the page does not say that server $leader leads"
    await 'document.querySelectorAll("#events li").length > 0' "there are no events"
    for key in {1..40}; do "$cluster" kv put "key $key" "<b>$key</b>" 2>/dev/null; done
    look before 1200 light

    # strike SERVER: kills the demo's process of a server, which is known by its configuration file.
    strike() {
        local child victim=
        for child in $(ps -o pid= --ppid "$demo"); do
            [[ $(tr '\0' ' ' <"/proc/$child/cmdline") != *"/$1.toml"* ]] || victim=$child
        done
        [[ -n $victim ]] || fail "no process of server $1"
        kill -KILL "$victim"
    }
    strike "$leader"
    await "document.querySelectorAll('#servers tbody tr')[$leader].cells[2].textContent === 'silent'" "the page does not say that server $leader is silent"
    look dying 1200 light
    await '[...document.querySelectorAll("#servers tbody tr")].some((row) => row.cells[2].textContent === "leading")' "the page does not show the new leader"
    await "document.getElementById('events').textContent.includes('server $leader is silent')" "the events do not say that server $leader is silent"
    await 'document.getElementById("verdict").textContent === "1 of 3 servers down"' "the page does not say that a server is down"
    for key in {1..20}; do "$cluster" kv put "key $key" again 2>/dev/null; done
    new=$("$cluster" status --json | jq -r '.servers | to_entries[] | select(.value.role == "leading") | .key')
    open "${pages[$new]}"
    await 'document.getElementById("role").textContent === "leading"' "server $new's page does not say that it leads"
    ask 'document.querySelectorAll("#servers tbody tr")['"$new"'].cells[1].textContent' && address=$told
    await 'document.getElementById("lease-bar").getBoundingClientRect().width > 0' "the lease has no bar"
    await 'document.querySelector("#rate-plot path").getAttribute("d").length > 200' "the plot does not move"
    for key in {1..20}; do "$cluster" kv put "key $key" more 2>/dev/null; done
    # Datagrams from nowhere are counted by reason.
    for _ in 1 2 3; do echo garbage >"/dev/udp/${address%:*}/${address##*:}"; done
    await 'document.getElementById("drops").textContent.includes("that are not authentic")' "the page does not count dropped datagrams"
    look light 1200 light
    look dark 1200 dark
    look narrow 390 light
    look narrow-dark 390 dark

    # A page with too many viewers says so, and goes on once they have left.
    viewers=()
    for _ in {1..32}; do
        exec {viewer}<>"/dev/tcp/$(cut -d/ -f3 <<<"${pages[$new]}" | tr : /)"
        printf 'GET /events HTTP/1.1\r\nHost: localhost\r\n\r\n' >&"$viewer"
        viewers+=("$viewer")
        read -r -u "$viewer" _ code _
        [[ $code == 200 ]] || break
    done
    open "${pages[$new]}"
    await 'document.getElementById("verdict")?.textContent.includes("too many viewers")' "a refused page does not say why"
    for viewer in "${viewers[@]}"; do exec {viewer}>&-; done
    await 'document.getElementById("role").textContent === "leading"' "a refused page does not try again"

    # Text that looks like markup.
    ask 'happened({at_ms: 0, text: "<img src=x onerror=document.title=1>", warning: true}); document.querySelectorAll("#events img").length'
    [[ $told == 0 ]] || fail "markup in an event became part of the page"
    ask 'const inline = document.createElement("script"); inline.textContent = "window.ran = 1"; document.body.append(inline); String(window.ran)'
    [[ $told == undefined ]] || fail "an inline script ran: the policy does not hold"

    # The page of a server that died shows nothing as if it were still true, and the last one that nothing can be written.
    strike "$new"
    await 'document.getElementById("verdict").textContent.startsWith("Nothing heard from this server since ")' "the page of a dead server does not say that it is old"
    ask '["role", "lease"].map((id) => document.getElementById(id).textContent).join() + document.getElementById("lease-bar").getBoundingClientRect().width + document.getElementById("servers").tBodies[0].textContent.includes("leading")'
    [[ $told == unknown,unknown0false ]] || fail "the page of a dead server still says who leads: $told"
    look stale 1200 light
    look stale-dark 1200 dark
    for last in 0 1 2; do ((last == leader || last == new)) || open "${pages[$last]}"; done
    await 'document.getElementById("verdict")?.textContent === "no quorum: writes wait (2 of 3 servers down)"' "the page does not say that there is no quorum"
    look no-quorum 1200 light
    echo "the page shows a fail-over as it happens, wide and narrow, light and dark: $into"
)

case ${1:-all} in
    explorer | traces | tour | reports | status) "$1" ;;
    all)
        explorer
        traces
        tour
        reports
        status
        ;;
    *) fail "usage: ci/model/browser.sh [explorer|traces|tour|reports|status]" ;;
esac
