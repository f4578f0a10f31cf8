#!/bin/bash
# An elastic queue beside a plain queue and beside a ring of 48 queues, on one node with a heap of 512 MB. For Linux.
#
#   [ROUNDS=3] [DURATION=5] [KEYS=100000] [BACKLOG=10000000] [BACKLOG_BYTES=100] [MEMBERS=1000] \
#       elastic.sh [rate] [movement] [stall] [reassign]
#
# Without arguments it runs all four parts.
# shellcheck disable=SC2154 # brokers.sh sets the variables.
rounds=${ROUNDS:-3}
seconds=${DURATION:-5}
keys=${KEYS:-100000}
backlog=("${BACKLOG:-10000000}" "${BACKLOG_BYTES:-100}")
[ $# -gt 0 ] || set -- rate movement stall reassign
for part; do
    case $part in
        rate | movement | stall | reassign) ;;
        *) echo "usage: $0 [rate] [movement] [stall] [reassign]" >&2 && exit 2 ;;
    esac
done
# shellcheck source=/dev/null
. "$(dirname "$0")/brokers.sh"
set -o pipefail

members=(java -Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider -Dslf4j.internal.verbosity=WARN
    -cp "$root/broker-plugin/target/jumpmq.jar" "$root/stats-tests/src/bench/java/io/jumpmq/bench/ElasticMembers.java")

# measure NAME PERF-OPTION…: appends the messages received per second, and the broker's CPU for each in µs, to the file NAME.
measure() {
    local name=$1 before received
    shift
    before=$(cpu "$alone")
    received=$("$jumpmq" perf -h "$(uri "$alone")" --format json --durable -f persistent -s 1000 -x 2 -c 1000 -q 500 \
        -K --routing-key-cache-size "$keys" -z "$seconds" "$@" | tr -d ' \n' | sed -E 's/.*"received":([0-9]+).*/\1/')
    awk "BEGIN { print $received / $seconds, 1000 * ($(cpu "$alone") - $before) / $received }" >>"$folder/$name"
}

# median NAME COLUMN
median() {
    cut -d ' ' -f "$2" "$folder/$1" | sort -g | awk '{ all[NR] = $1 } END { print all[int((NR + 1) / 2)] }'
}

# Each run has its own queues, so that none starts with a backlog.
runs=0
load() {
    runs=$((runs + 1))
    local name=run-$runs
    case $1 in
        plain) measure "$2" -t fanout -e "$name" -u "$name" -y 12 ;;
        elastic) measure "$2" -t fanout -e "$name" -u "$name" -y 12 --queue-args x-elastic=true ;;
        ring) measure "$2" -t x-consistent-hash -e "$name" --queue-pattern "$name-%d" --queue-pattern-to 48 -y 48 ;;
    esac
}

rate() {
    local kinds=(plain elastic ring) kind round turn
    for kind in "${kinds[@]}"; do load "$kind" warm-up; done
    for round in $(seq "$rounds"); do
        for turn in 0 1 2; do
            kind=${kinds[(round + turn) % 3]}
            load "$kind" "$kind"
        done
    done
    for kind in "${kinds[@]}"; do
        awk -v rate="$(median "$kind" 1)" -v cpu="$(median "$kind" 2)" -v plainRate="$(median plain 1)" -v plainCpu="$(median plain 2)" \
            -v kind="$kind" '{ all = all sprintf(" %d", $1) } END {
                printf "%s: %d messages a second (%.2f of plain), %.1f µs of CPU each (%.2f of plain); rounds:%s\n",
                    kind, rate, rate / plainRate, cpu, cpu / plainCpu, all }' "$folder/$kind"
    done
}

movement() {
    "${members[@]}" movement "$(uri "$alone")" "$keys"
}

stall() {
    load elastic warm-up
    for _ in $(seq "$rounds"); do load elastic healthy; done
    "${members[@]}" stall "$(uri "$alone")" "$keys" "${backlog[@]}" >"$folder/stall.out" &
    local stalled=$!
    echo $stalled >"$folder/stall.pid"
    until grep -qs stalled "$folder/stall.out"; do
        kill -0 $stalled
        sleep 1
    done
    for _ in $(seq "$rounds"); do measure others -p -e stall -u stall -y 11; done
    awk -v others="$(median others 1)" -v healthy="$(median healthy 1)" -v backlog="${backlog[0]}" '/^VmHWM/ {
        printf "one of 12 stalled with at least %d messages: the others get %d a second each, %.2f of the %d without a stall; peak resident memory %d MB\n",
            backlog, others / 11, others / 11 / (healthy / 12), healthy / 12, $2 / 1024 }' "/proc/$(cat "$folder/n$alone.pid")/status"
    kill $stalled
    rm "$folder/stall.pid"
}

reassign() {
    "${members[@]}" reassign "$(uri "$alone")" "$keys" "${backlog[@]}" "${MEMBERS:-1000}"
}

# Each part has a fresh broker.
for part; do
    if [ -d "$folder/n$alone" ]; then
        end "$alone"
        rm -r "${folder:?}/n$alone"
    fi
    JUMPMQ_JAVA_OPTS=-Xmx512m begin_alone
    "$part"
done
