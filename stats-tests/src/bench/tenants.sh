#!/bin/bash
# What tenants cost an elastic queue, on nodes with a heap of 1 GB. TenantCost.java describes the modes.
#
#   [ROUNDS=9] [EARLIER=launcher] tenants.sh cpu
#   [MESSAGES=10000000] tenants.sh memory | failover
#   [MESSAGES=1000000] tenants.sh change
#
# EARLIER is the launcher of the release to compare with; by default, this one.
#
# shellcheck disable=SC2154 # brokers.sh sets the variables.
# shellcheck source=/dev/null
. "$(dirname "$0")/brokers.sh"
export JUMPMQ_JAVA_OPTS=-Xmx1g

# measure MODE NUMBER NODE...
measure() {
    local arguments=("$1" "$2") node
    for node in "${@:3}"; do
        arguments+=("$(uri "$node")" "$(cat "$folder/n$node.pid")")
    done
    costs TenantCost "${arguments[@]}"
}

case ${1:-} in
cpu)
    begin_alone
    alone=5 jumpmq=${EARLIER:-$jumpmq} begin_alone
    measure cpu "${ROUNDS:-9}" "$alone" 5
    ;;
memory)
    begin_alone
    measure memory "${MESSAGES:-10000000}" "$alone"
    ;;
failover)
    three
    measure failover "${MESSAGES:-10000000}" 1 2
    ;;
change)
    three
    costs TenantCost change "${MESSAGES:-1000000}" "$(uri 1)" "$(cat "$folder/n1.pid")" "http://127.0.0.1:$((base + 11))/api"
    ;;
*)
    echo "usage: tenants.sh cpu | memory | failover | change" >&2
    exit 64
    ;;
esac
