#!/bin/bash
# Quorum queues with three replicas, on three nodes of JumpMQ or of RabbitMQ 4: the CPU of all nodes per message, confirms per
# second, and the longest wait for a confirm when a queue's leader is killed.
#
#   [BROKER=rabbitmq RABBITMQ_HOME=DIRECTORY] quorum.sh [ROUNDS]
# shellcheck disable=SC2154 # brokers.sh sets the variables.
rounds=${1:-3}
seconds=8
# shellcheck source=/dev/null
. "$(dirname "$0")/brokers.sh"
set -o pipefail

settings=$'default_queue_type = quorum\nqueue_leader_locator = balanced'
if is_jumpmq; then
    echo "$settings" >"$folder/jumpmq.conf"
    begin 1 --config "$folder/jumpmq.conf"
    for number in 2 3; do begin $number --config "$folder/jumpmq.conf" --join "127.0.0.1:$((base + 13))"; done
else
    for number in 1 2 3; do begin_rabbitmq $number "$settings"$'\ncluster_formation.classic_config.nodes.1 = n1@localhost'; done
fi

# load OPTION…: publishes through the first node to a ring of 48 queues, whose leaders are spread over all nodes.
load() {
    "$jumpmq" perf -h "$(uri 1)" --format json -t x-consistent-hash -e load --queue-pattern load-%d --queue-pattern-to 48 \
        --durable -f persistent -K -s 1000 -q 200 "$@" | tr -d ' \n' >"$folder/result"
}

# result NAME [PART]: a number of the last load.
result() {
    sed -E "s/.*\"$1\":${2:+[^\}]*\"$2\":}([0-9]+).*/\1/" "$folder/result"
}

# measure NAME OPTION…
measure() {
    local name=$1 before confirmed
    shift
    before=$(cpu 1 2 3)
    load -x 2 -c 1000 -z $seconds "$@"
    confirmed=$(result confirmed)
    echo "$name: $((confirmed / seconds)) confirms a second, $((1000 * ($(cpu 1 2 3) - before) / confirmed)) µs of CPU each"
}

load -x 2 -c 1000 -y 48 -z $((3 * seconds))
for _ in $(seq "$rounds"); do measure consumed -y 48; done
for _ in $(seq "$rounds"); do measure "no consumer" -y 0; done

(sleep 3 && kill -KILL "$(cat "$folder/n3.pid")") &
load -x 1 -c 1 -r 100 -y 0 -z 10
echo "a node killed: the longest confirm took $(($(result confirm_latency_us max) / 1000)) ms; $(result nacked) nacks"
