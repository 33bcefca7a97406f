#!/usr/bin/env bash
# docs/operate.md, failures.md and upgrade.md, command by command.
# Then two of three servers are stopped, and whatever says how the cluster is must say the same.
#
# The four machines are mount namespaces with an /etc, a /usr/local and a /var/lib of their own, and the page's addresses are on one
# loopback device. cargo, ssh, scp and systemctl are small stand-ins. So are the base images for Docker. Linux, as root.
source "$(dirname "$0")/../env.sh"
[[ $EUID -eq 0 ]] || fail "only root may have namespaces: sudo ci/cluster/operate.sh"

if [[ ${1:-} != inside ]]; then
    need ip iproute2
    need jq
    need curl
    need promtool prometheus
    need dockerd docker.io
    docker compose version >/dev/null 2>&1 || need docker-compose
    program=$(built leasehold)
    # Everything that is started ends with this.
    exec unshare --net --mount --pid --fork --mount-proc --kill-child "$0" inside "$program"
fi

program=$2 checkout=$PWD
work=$(mktemp -d)
trap 'umount --lazy "$work" && rmdir "$work"' EXIT
mount -t tmpfs operate "$work"
mkdir "$work/bin" "$work/machines" "$work/checkout"
ln -s "$checkout/docs" "$work/checkout/docs"
ip link set lo up
export PATH=$work/bin:$PATH

# stand_in NAME: makes a program of standard input. $machines and $program mean the same there as here.
stand_in() {
    { printf '#!/bin/bash\nset -euo pipefail\nmachines=%q program=%q\n' "$work/machines" "$program" && cat; } >"$work/bin/$1"
    chmod +x "$work/bin/$1"
}
stand_in cargo <<'END'
mkdir -p target/release && cp "$program" target/release/
END
stand_in ssh <<'END'
there=$(cat "$machines/${1#*@}") && shift
exec env --ignore-environment PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin nsenter --mount --target "$there" sh -c "$*"
END
stand_in scp <<'END'
[[ $1 != -r ]] || shift
address=${2%%:*}
exec nsenter --mount --target "$(cat "$machines/${address#*@}")" cp -r "$(realpath "$1")" "${2#*:}"
END
stand_in systemctl <<'END'
unit=/etc/systemd/system/leasehold.service process=/var/lib/leasehold.pid
stop() {
    [[ -e $process ]] || return 0
    kill "$(cat $process)" 2>/dev/null || true
    while kill -0 "$(cat $process)" 2>/dev/null; do sleep 0.1; done
    rm $process
}
start() {
    read -ra command < <(sed -n 's/^ExecStart=//p' $unit)
    setsid runuser --user "$(sed -n 's/^User=//p' $unit)" -- "${command[@]}" 2>>/var/lib/leasehold.log >&2 </dev/null &
    echo $! >$process
}
case $1 in
    enable | start) start ;;
    stop) stop ;;
    restart) stop && start ;;
esac
END

for number in 1 2 3 4; do
    ip address add "10.0.0.$number/32" dev lo
    # shellcheck disable=SC2016 # the dollars are for the inner shell
    unshare --mount sh -c '
        for directory in /etc /usr/local /var/lib; do
            mkdir -p "$1$directory/new" "$1$directory/work"
            mount -t overlay overlay -o "lowerdir=$directory,upperdir=$1$directory/new,workdir=$1$directory/work" "$directory"
        done
        cp "$2" /usr/local/bin/
        echo $$ >"$3"
        exec sleep infinity' machine "$work/$number" "$work/bin/systemctl" "$work/machines/10.0.0.$number" &
    until [[ -s $work/machines/10.0.0.$number ]]; do sleep 0.1; done
done

# The page's commands are typed into one shell, each block after the one before.
mkdir "$work/blocks"
awk -v into="$work/blocks" '
    /^```/ { if (file) { close(file); file = "" } else if ($0 == "```sh") file = sprintf("%s/%02d.sh", into, ++count); next }
    file { print >file }' docs/operate.md docs/failures.md docs/upgrade.md
{
    cat <<'END'
set -euo pipefail
accident() { ssh root@10.0.0.3 'systemctl stop leasehold && rm -r /var/lib/leasehold/data'; }
END
    for block in "$work"/blocks/*.sh; do
        ! grep -q '^docker ' "$block" || { cp "$block" "$work/containers.sh" && continue; }
        ! grep -q 'leasehold recover\|leasehold members replace' "$block" || echo accident
        cat "$block"
    done
} >"$work/page.sh"
cd "$work/checkout" || exit
timeout 300 bash "$work/page.sh" </dev/null 2>&1 | tee "$work/said" || fail "a command of docs/operate.md failed"
grep -qx 'the backup is whole' "$work/said" || fail "the backup was not restored"
grep -qx 'the members are servers 0, 1, 3 now' "$work/said" || fail "server 2 was not replaced"
(($(grep -cx 'all well' "$work/said") >= 4)) || fail "the upgrade did not wait until all was well"

echo "the unit, the alarms and the configuration of Prometheus"
ssh 10.0.0.1 'systemd-analyze verify /etc/systemd/system/leasehold.service'
awk '/^```yaml/ { inside = 1; next } /^```/ { inside = 0 } inside' "$checkout/docs/operate.md" |
    sed 's/10\.0\.0\.3/10.0.0.4/' >"$work/prometheus.yml" # Server 3 is in the place of server 2.
cp docs/deploy/alerts.yml "$work"
promtool check config "$work/prometheus.yml"

# await WHAT COMMAND...: waits until the command succeeds.
await() {
    local what=$1 begun=$SECONDS
    shift
    until "$@"; do
        ((SECONDS - begun < 60)) || fail "$what"
        sleep 0.2
    done
}

echo "two of three servers are stopped"
export LEASEHOLD_CONFIG=$work/checkout/cluster/ann/leasehold.toml PATH=$work/checkout/target/release:$PATH
curl --silent http://10.0.0.4:8000/metrics | promtool check metrics
prometheus --config.file "$work/prometheus.yml" --storage.tsdb.path "$work/prometheus" --web.listen-address 127.0.0.1:9090 \
    2>"$work/prometheus.log" &
for number in 1 2; do ssh "10.0.0.$number" 'systemctl stop leasehold'; done
readonly SAYS='no quorum: writes wait (2 of 3 servers down)' PAGE=http://10.0.0.4:8000
in_status() { [[ $(leasehold status | head -1) == "$SAYS" ]]; }
in_health() { [[ $(curl --silent --write-out '%{http_code}' "$PAGE/health") == "$SAYS"*503 ]]; }
in_metrics() { curl --silent "$PAGE/metrics" | grep -Fx "leasehold_verdict{health=\"waiting\",text=\"$SAYS\"} 1" >/dev/null; }
in_log() { ssh 10.0.0.4 'cat /var/lib/leasehold.log' | grep -F "server 3: $SAYS" >/dev/null; }
in_alarm() {
    curl --silent http://127.0.0.1:9090/api/v1/alerts | jq -e --arg says "$SAYS" \
        'any(.data.alerts[]; .labels.alertname == "LeaseholdWritesWait" and .state == "firing" and .annotations.summary == $says)' >/dev/null
}
for place in status health metrics log alarm; do
    await "not said in the $place: $SAYS" "in_$place"
    echo "$place: $SAYS"
done

echo "the same in containers"
# The images that the Dockerfile begins with are stand-ins: they have a shell, a few programs, and what those need; cargo copies.
cat >"$work/docker.sh" <<'END'
set -euo pipefail
ip link set lo up
dockerd --data-root "$work/docker" --exec-root "$work/docker-run" --pidfile "$work/docker.pid" --host "$DOCKER_HOST" 2>"$work/docker.log" &
until docker version >/dev/null 2>&1; do kill -0 $! || exit; sleep 0.1; done
docker compose version >/dev/null 2>&1 || docker() { if [[ $1 == compose ]]; then docker-compose "${@:2}"; else command docker "$@"; fi; }
mkdir -p "$work/image/usr/local/bin"
printf '#!/bin/sh\nmkdir -p target/release && cp /leasehold target/release/leasehold-cli\n' >"$work/image/usr/local/bin/cargo"
chmod +x "$work/image/usr/local/bin/cargo"
cp "$program" "$work/image/leasehold"
programs=(/bin/sh /bin/cp /bin/mkdir)
mapfile -t libraries < <(ldd "$program" "${programs[@]}" | grep -o '/[^ :]* (' | tr -d ' (' | sort -u)
tar --create --dereference "${programs[@]}" "${libraries[@]}" --directory "$work/image" . >"$work/image.tar" 2>/dev/null
awk '$1 == "FROM" { print $2 }' "$work/checkout/docs/deploy/Dockerfile" | xargs -n 1 docker import "$work/image.tar" >/dev/null
cd "$work/checkout/cluster"
source "$work/containers.sh"
until [[ $(leasehold status | head -1) == 'all well' ]]; do sleep 0.2; done
compose down
END
export work program DOCKER_HOST=unix://$work/docker.sock
timeout 120 unshare --net bash "$work/docker.sh" </dev/null ||
    { tail "$work/docker.log" >&2; fail "a command for Docker in docs/operate.md failed, or the cluster was never well"; }
