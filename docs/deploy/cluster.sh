# shellcheck shell=bash
# The functions of docs/operate.md. Source this file in bash, in a directory directly below the checkout.
# They log in to the machines as root, by ssh.
export PATH=$PWD/../target/release:$PATH LEASEHOLD_CONFIG=$PWD/ann/leasehold.toml

keys() { mkdir -m 700 "$1" && cp cluster.secret "$1" && leasehold keygen "$1/own.key"; }
public() { leasehold keygen --public "$1/own.key"; }
addresses() { grep '^servers = ' shared.toml | grep -o '[^"]*:7000' | cut -d: -f1; }
address() { addresses | sed -n "$(($1 + 1))p"; }
await_well() { until leasehold status | grep '^all well'; do sleep 1; done; }

# new_cluster ADDRESS...: creates the secret, shared.toml, and a directory for each server and for the client ann.
new_cluster() {
    local each
    leasehold keygen --secret cluster.secret && keys ann || return
    cat >shared.toml <<EOF
cluster = $(date +%s)    # an id that no earlier cluster had
founders = $#    # servers that join later are appended to these lists
servers = []
server_keys = []
secret = "cluster.secret"
key = "own.key"

[[clients]]
name = "ann"
key = "$(public ann)"
role = "operator"    # for an application, use "read-write" or "read-only"
EOF
    for each; do new_server "$each" || return; done
    for ((each = 0; each < $#; each++)); do configure "$each" || return; done
}

# new_server ADDRESS: gives the next id to this IPv4 address, and creates that server's directory.
new_server() {
    local server
    server=$(addresses | wc -l) || true # grep fails while the list is empty
    keys "$server" &&
        sed -i "/^servers = /s|]$|, \"$1:7000\"]|; /^server_keys = /s|]$|, \"$(public "$server")\"]|; s|= \[, |= [|" shared.toml &&
        configure "$server"
}

# configure SERVER: writes this server's configuration file, and ann's, from shared.toml.
configure() {
    cp shared.toml ann/leasehold.toml && cat - shared.toml >"$1/leasehold.toml" <<EOF
server = $1
data = "/var/lib/leasehold/data"
page = "$(address "$1"):8000"
page_public = true    # anyone who can reach the page can read it
EOF
}

# deploy SERVER init|recover: copies the files to a new machine, creates the data directory, and starts the service.
deploy() {
    local machine how=${2:?say init or recover}
    machine=root@$(address "$1")
    ssh "$machine" '! test -e /etc/leasehold || ! echo "/etc/leasehold already exists: see Restore in docs/failures.md"' &&
        scp -r "$1" "$machine:/etc/leasehold" &&
        scp ../target/release/leasehold "$machine:/usr/local/bin/" &&
        scp ../docs/deploy/leasehold.service "$machine:/etc/systemd/system/" &&
        ssh "$machine" "
            set -e
            id leasehold >/dev/null 2>&1 || useradd --system leasehold
            install --directory --owner leasehold --mode 700 /var/lib/leasehold
            chown --recursive leasehold /etc/leasehold
            runuser --user leasehold -- leasehold $how --config /etc/leasehold/leasehold.toml
            systemctl enable --now leasehold"
}

# test_backup FILE: restores a backup to a temporary server on this machine.
test_backup() (
    drill=$(mktemp -d drill.XXXXXX) || exit
    printf '%s\n' 'server = 0' 'data = "data"' 'servers = ["127.0.0.1:7999"]' 'insecure = true' >"$drill/0.toml"
    echo "cluster = $(date +%s)" >>"$drill/0.toml" # Another cluster may have that port, and must ignore the import.
    leasehold init --config "$drill/0.toml" || exit
    leasehold node --config "$drill/0.toml" --log-level error &
    trap 'kill $! && wait $!; rm -r "$drill"' EXIT
    leasehold kv --config "$drill/0.toml" import "$1" && echo "the backup is whole"
)

# rolling_upgrade: gives each member the binary that was built last, one at a time. Needs jq.
rolling_upgrade() {
    local members member machine
    await_well
    members=$(leasehold status --json | jq -er '.servers[] | select(.member) | .address') || return
    for member in $members; do
        machine=root@${member%:*}
        scp ../target/release/leasehold "$machine:/usr/local/bin/leasehold.new" || return
        ssh "$machine" 'mv /usr/local/bin/leasehold.new /usr/local/bin/leasehold && systemctl restart leasehold' || return
        await_well
    done
}
