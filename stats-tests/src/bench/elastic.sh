#!/bin/bash
# A classic queue with x-elastic=true beside a plain classic queue and beside a ring of 48, on one node with a heap of 512 MB.
# For Linux. The parts job and backlog of benchmarks.sh measure the queue type elastic, which is a quorum queue.
#
#   [ROUNDS=5] [DURATION=5] [KEYS=100000] [BACKLOG=10000000] [BACKLOG_BYTES=100] [MEMBERS=1000] \
#       elastic.sh [rate] [movement] [stall] [reassign] [parked] [balance]
#
# Without arguments it runs all parts.
# shellcheck disable=SC2154 # brokers.sh sets the variables.
rounds=${ROUNDS:-5}
seconds=${DURATION:-5}
keys=${KEYS:-100000}
backlog=("${BACKLOG:-10000000}" "${BACKLOG_BYTES:-100}")
[ $# -gt 0 ] || set -- rate movement stall reassign parked balance
for part; do
    case $part in
        rate | movement | stall | reassign | parked | balance) ;;
        *) echo "usage: $0 [rate] [movement] [stall] [reassign] [parked] [balance]" >&2 && exit 2 ;;
    esac
done
# shellcheck source=/dev/null
. "$(dirname "$0")/brokers.sh"
set -o pipefail

members=(java -Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider -Dslf4j.internal.verbosity=WARN
    -XX:TieredStopAtLevel=1 -cp "$root/broker-plugin/target/jumpmq.jar"
    "$root/stats-tests/src/bench/java/io/jumpmq/bench/ElasticMembers.java")

# measure NODE NAME PERF-OPTION…: appends the messages received per second, and the node's CPU for each in µs, to the file NAME.
measure() {
    local node=$1 name=$2 before received
    shift 2
    before=$(cpu "$node")
    received=$("$jumpmq" perf -h "$(uri "$node")" --format json --durable -f persistent -s 1000 -x 2 -c 1000 -q 500 \
        -K --routing-key-cache-size "$keys" -z "$seconds" "$@" | tr -d ' \n' | sed -E 's/.*"received":([0-9]+).*/\1/')
    awk "BEGIN { print $received / $seconds, 1000 * ($(cpu "$node") - $before) / $received }" >>"$folder/$name"
    echo "$SECONDS s, $name: $(tail -n 1 "$folder/$name")" >&2
}

# spread EXPRESSION NAME…: the median over the rounds, then the lowest and the highest. Each file gives two columns.
spread() {
    local expression=$1
    shift
    (cd "$folder" && paste "$@") | awk "{ print $expression }" | sort -g |
        awk '{ all[NR] = $1 } END { printf "%.3g (%.3g to %.3g)", all[int((NR + 1) / 2)], all[1], all[NR] }'
}

# The machine's speed drifts, so the kinds take turns, and each is compared with the others of its round.
# alternate KIND…
alternate() {
    local kinds=("$@") kind round turn
    for kind in "${kinds[@]}" "${kinds[@]}"; do load "$kind" warm-up; done
    for round in $(seq "$rounds"); do
        for turn in "${!kinds[@]}"; do
            kind=${kinds[(round + turn) % $#]}
            load "$kind" "$kind"
        done
    done
}

# load KIND NAME. Each run has its own queues, so that none starts with a backlog.
runs=0
load() {
    runs=$((runs + 1))
    local name=run-$runs
    case $1 in
        plain) measure "$alone" "$2" -t fanout -e "$name" -u "$name" -y 12 ;;
        elastic) measure "$alone" "$2" -t fanout -e "$name" -u "$name" -y 12 --queue-args x-elastic=true ;;
        keys | load | free | auto)
            measure "$alone" "$2" -t fanout -e "$name" -u "$name" -y 12 --queue-args "x-elastic=true,x-balance=$1" ;;
        ring) measure "$alone" "$2" -t x-consistent-hash -e "$name" --queue-pattern "$name-%d" --queue-pattern-to 48 -y 48 ;;
        stalled) measure "$second" "$2" -p -e stall -u stall -y 11 ;;
        parked-few) measure "$second" "$2" -p -e park -u park -y 12 ;;
        parked-many) measure "$third" "$2" -p -e park -u park -y 12 ;;
    esac
}

# shellcheck disable=SC2016 # The expressions are awk's.
rate() {
    alternate plain elastic ring
    echo "plain: $(spread '$1 / 1000' plain) thousand messages a second, $(spread '$2' plain) µs of CPU each"
    for kind in elastic ring; do
        echo "$kind: $(spread '$1 / $3' "$kind" plain) times that rate, $(spread '$2 / $4' "$kind" plain) times that CPU"
    done
}

# shellcheck disable=SC2016 # The expressions are awk's.
balance() {
    alternate keys load free auto
    echo "x-balance=keys: $(spread '$2' keys) µs of CPU for each message"
    for kind in load free auto; do
        echo "x-balance=$kind: $(spread '$2 / $4' "$kind" keys) times that CPU"
    done
}

movement() {
    "${members[@]}" movement "$(uri "$alone")" "$keys"
}

# A second node has the stalled member, so that its backlog cannot slow down the queue that it is compared with.
second=5

# shellcheck disable=SC2016 # The expression is awk's.
stall() {
    alone=$second JUMPMQ_JAVA_OPTS=-Xmx512m begin_alone
    "${members[@]}" stall "$(uri $second)" "$keys" "${backlog[@]}" >"$folder/stall.out" &
    local stalled=$!
    echo $stalled >"$folder/stall.pid"
    until grep -qs stalled "$folder/stall.out"; do
        kill -0 $stalled
        sleep 1
    done
    alternate elastic stalled
    echo "one of 12 stalled with at least ${backlog[0]} messages:" \
        "each of the others gets $(spread '$1 / 11 / ($3 / 12)' stalled elastic) times the rate without a stall"
    awk '/^VmHWM/ { printf "peak resident memory: %d MB\n", $2 / 1024 }' "/proc/$(cat "$folder/n$second.pid")/status"
    kill $stalled
    rm "$folder/stall.pid"
    end $second
}

reassign() {
    "${members[@]}" reassign "$(uri "$alone")" "$keys" "${backlog[@]}" "${MEMBERS:-1000}"
}

third=6

# park NODE KEYS: starts a node on which so many keys are parked, with a million messages behind them.
park() {
    rm -rf "${folder:?}/n$1"
    alone=$1 JUMPMQ_JAVA_OPTS=-Xmx512m begin_alone
    "${members[@]}" park "$(uri "$1")" "$keys" "$2"
    "$jumpmq" perf -h "$(uri "$1")" -p -e park -y 0 -f persistent -c 5000 -s "${backlog[1]}" -C 1000000 \
        -K --routing-key-cache-size "$2" >/dev/null
    "${members[@]}" pass "$(uri "$1")" "$keys" "$2"
}

# The parked keys go on receiving messages, whose cost counts towards the delivered ones.
# shellcheck disable=SC2016 # The expressions are awk's.
parked() {
    park $second 1000
    park $third 10000
    seconds=15 load elastic warm-up # Parking has warmed up the other two nodes.
    alternate elastic parked-few parked-many
    echo "1,000 parked keys: the others get $(spread '$1 / $3' parked-few elastic) times the rate without any," \
        "at $(spread '$2 / $4' parked-few elastic) times the CPU"
    echo "10,000 parked keys: $(spread '$2 / $4' parked-many parked-few) times the CPU of 1,000"
    end $second
    end $third
    rm -rf "${folder:?}/n$second"
}

echo "All queues are classic queues. The elastic ones have x-elastic=true, not the queue type elastic."
# Each part has a fresh broker.
for part; do
    if [ -d "$folder/n$alone" ]; then
        end "$alone"
        rm -rf "${folder:?}/n$alone" "$folder/elastic"
    fi
    JUMPMQ_JAVA_OPTS=-Xmx512m begin_alone
    "$part"
done
