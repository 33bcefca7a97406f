#!/usr/bin/env bash
# The alarms, the dashboard's queries and both with the manual's configuration, by Prometheus' own tool. Takes a few seconds.
source "$(dirname "$0")/../env.sh"
need promtool prometheus
need jq
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

echo "the manual's configuration"
awk '/^```yaml/ { inside = 1; next } /^```/ { inside = 0 } inside' docs/operate.md >"$work/prometheus.yml"
cp docs/deploy/alerts.yml "$work"
promtool check config "$work/prometheus.yml"
interval=$(sed -n 's/^global: {scrape_interval: \([0-9]*\)s,.*/\1/p' "$work/prometheus.yml")
[[ $interval == 10 ]] || fail "ci/cluster/alerts.yml assumes that the manual scrapes every 10 s"

echo "the alarms"
promtool test rules ci/cluster/alerts.yml

echo "every panel of the dashboard shows something"
# Each sample of the golden metrics becomes a rising series. By default Grafana's $__rate_interval is at least a minute.
grep -v '^#' impl/tests/golden/metrics.txt | jq -Rn --slurpfile dashboard docs/deploy/grafana.json --arg interval "${interval}s" '{
    evaluation_interval: $interval,
    tests: [{
        interval: $interval,
        input_series: [inputs | {series: sub(" [^ ]*$"; ""), values: "1+1x60"}],
        promql_expr_test: [$dashboard[0].panels[].targets[]?.expr | {
            expr: "count(\(gsub("\\$__rate_interval"; "1m"))) > bool 0",
            eval_time: "9m55s",
            exp_samples: [{labels: "{}", value: 1}]
        }]
    }]
}' >"$work/dashboard.yml"
promtool test rules "$work/dashboard.yml"
