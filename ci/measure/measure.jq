# Turns the results of ci/measure.sh into Markdown.

def row: "| \(map(. // "-" | tostring) | join(" | ")) |";
def header(names): names | row, (["---", (.[1:][] | "---:")] | row);

def whole: round | if . < 1000 then tostring else "\(. / 1000 | floor | whole),\(. % 1000 + 1000 | tostring[1:])" end;
def decimals($places): pow(10; $places) as $unit | . * $unit | round | "\(. / $unit | floor | whole).\(. % $unit + $unit | tostring[1:])";
def milliseconds: if . >= 100 then whole elif . >= 1 then decimals(1) else decimals(3) end + " ms";
def quantile($part): sort | (.[(length - 1) * $part | floor] + .[(length - 1) * $part | ceil]) / 2;

# Criterion's rows: one table for each set of setups.
def cluster:
    def cell: .mean.point_estimate as $nanos | (.throughput.Elements // 1) as $count
        | if $count > 1 then "\($count * 1e9 / $nanos | whole)/s" elif $nanos < 1000 then "\($nanos | whole) ns" else $nanos / 1e6 | milliseconds end;
    group_by(.function_id) | map(sort_by(.value_str)) | group_by(map(.value_str)) | sort_by(-length)
    | map([header(["row", .[0][].value_str]),
           (sort_by(.[0] | [(.function_id | split(",")[0]), .throughput.Elements])[] | [.[0].function_id, (.[] | cell)] | row)] | join("\n"))
    | join("\n\n");

def checker:
    .[0].scopes as $scopes | .[1].variants as $variants
    | header(["scope", "state sets", "seconds"]),
      ($scopes | sort_by(-.seconds)[:5][] | ["`\(.name)`", (.distinct | whole), (.seconds | whole)] | row),
      ($scopes | ["all \(length) scopes", (map(.distinct) | add | whole), (map(.seconds) | add | whole)] | row),
      "",
      "The longest time to finish the work is \([.[0].recovery_timeouts[] | numbers] | max | decimals(1)) election timeouts, without back-off.",
      ($variants | map(select(.control | not))
       | "`model variants` finds \(map(select(.fell)) | length) of \(length) broken rules. Their searches take \(map(.seconds) | add | whole) s in all.");

def spread(show): "\(quantile(0.5) | show) (\(min | show)–\(max | show))";
def work: {"cold-start": "cold start", "fail-over": "leader killed", standstill: "leader paused", replacement: "follower replaced", "mostly-reads": "90 % reads"}[.work] // .work;
# A figure of this result over that of another, round by round.
def over($other; figure): [.rounds, $other.rounds] | transpose | map((.[0] | figure) / (.[1] | figure)) | spread(decimals(2));
def like($run; $system): . as $it | first($run.results[] | select([.system, .work, .clients] == [$system, $it.work, $it.clients])) // null;

# A table for each figure.
def peers:
    . as $run
    | def name: (.version | split(" ")[0] | rtrimstr(",")) as $version
          | {leasehold: "store", "leasehold-lease": "store, lease reads", "leasehold-keys": "store, encrypted", "leasehold-network": "store, encrypted, 1,200 B",
             floor: "floor", "floor-single": "floor, single calls"}[.name]
            // (.name | sub("leasehold-map"; "Leasehold") | sub("^(?<it>[^-]+)"; "\(.it) \($version)")
                      | sub("-single"; ", single calls") | sub("-lease$"; ", lease reads") | sub("-read-index"; ", read index"));
      def on_leasehold: {openraft: "leasehold-map-lease", "openraft-single": "leasehold-map-single-lease",
                         "openraft-single-read-index": "leasehold-map-single",
                         floor: "leasehold-map-lease", "floor-single": "leasehold-map-single-lease"}[.];
      def table($title; $systems; cell):
          [.results[] | select(.system == "leasehold")] as $works
          | header([$title, ($works[] | "\(work), \(.clients | whole)")]),
            ($systems[] | .name as $system | [name, ($works[] | like($run; $system) | if . then cell else null end)] | row);
      def ratios($title; $systems; ours):
          select($systems != []) | table($title; $systems; . as $other | like($run; .system | ours) | over($other; .ops_per_s)), "";
      if .results[0].longest_pause_ms then table("pause, ms"; .systems; [.rounds[].longest_pause_ms] | spread(whole))
      else table("operations a second"; .systems; [.rounds[].ops_per_s] | spread(whole)), "",
           ratios("the map on Leasehold, with the same calls and reads, over"; [.systems[] | select(.name | on_leasehold | IN($run.systems[].name))]; on_leasehold),
           ratios("the store over"; [.systems[] | select(.name | test("^(leasehold|floor)") | not)]; "leasehold"),
           table("99th percentile, ms / processor time, µs"; .systems; "\(.p99_us.median / 1000 | decimals(1))/\(.processor_us.median | decimals(1))")
      end;

# A table whose columns are separated by several spaces.
def aligned_text: split("\n") | map(select(test("\\S")) | [scan("\\S+(?: \\S+)*")]) | header(.[0]), (.[1:][] | row);

def several_leaders:
    split("\n") | map(split(",") | select(.[4] == "real") | .[:4] | map(tonumber) | {groups: .[0], clients: .[1], rate: .[2], mean: .[3]})
    | header(["groups", "highest rate, updates/s", "mean latency of a single client"]),
      (group_by(.groups)[] | [.[0].groups, (map(.rate) | max | whole), (min_by(.clients).mean | milliseconds)] | row);
