#!/bin/bash
# Adds a third replica to a long quorum queue, on nodes with a heap of 512 MB. Prints how long the copy takes, and the confirm
# latency of a publisher to that queue before and during it. Needs disk space for the queue three times.
# DIRECTORY, which must be empty, takes the new replica: choose another disk, as on a separate machine.
#
#   catch-up.sh [GIGABYTES [DIRECTORY]]
# shellcheck disable=SC2154 # brokers.sh sets the variables.
gigabytes=${1:-10}
# shellcheck source=/dev/null
. "$(dirname "$0")/brokers.sh"
set -o pipefail

[ $# -lt 2 ] || ln -s "$(realpath "$2")" "$folder/n3"
export JUMPMQ_JAVA_OPTS=-Xmx512m

fail() {
    echo "$1" >&2
    exit 1
}

publish() {
    "$jumpmq" perf -h "$(uri 1)" --format json -u long --durable -f persistent -y 0 \
        --queue-args x-queue-type=quorum --queue-args x-quorum-initial-group-size=2 "$@"
}

# latency SECONDS: at 1,000 messages a second.
latency() {
    publish -s 1000 -r 1000 -c 1000 -z "$1" | jq --raw-output '.confirm_latency_us | "median \(.p50) µs, 99th percentile \(.p99) µs"'
}

queue() {
    curl --silent --fail --user guest:guest "http://127.0.0.1:$((base + 11))/api/queues/%2F/long" | jq --raw-output "$1"
}

# n3 joins after the queue is declared, so that it gets no replica yet.
begin 1
begin 2 --join "127.0.0.1:$((base + 13))"
publish -C 1 >/dev/null
begin 3 --join "127.0.0.1:$((base + 13))"
[ "$(queue '.members | sort | join(" ")')" = "n1 n2" ] || fail "the queue's replicas are not on n1 and n2"
publish -s 10000 -c 1000 -C $((gigabytes * 100000)) >/dev/null
latency 10 >/dev/null # Warm-up.
before=$(latency 60)

began=$SECONDS
on 1 queues add_member long n3 >/dev/null
# At the default cluster.catch_up_rate, a gigabyte takes at least 10 s.
during=$(latency $((gigabytes * 10)))
until [ "$(queue '.in_sync | length')" = 3 ]; do
    [ $((SECONDS - began)) -lt $((gigabytes * 100)) ] || fail "the new replica has not caught up"
    sleep 1
done

echo "$(queue .message_bytes) bytes copied in $((SECONDS - began)) s"
echo "confirm latency before the copy: $before"
echo "confirm latency during the copy: $during"
