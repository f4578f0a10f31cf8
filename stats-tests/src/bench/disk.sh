#!/bin/bash
# What persistent messages of 1 kB cost one node's disk: JumpMQ beside RabbitMQ and an earlier release. Each broker is started
# afresh for each round, and they take turns in going first. The bytes are those that the device of TMPDIR receives, so nothing
# else may write to it. For a slow disk, run the script in a control group that limits that device. For Linux.
#
#   RABBITMQ_HOME=DIRECTORY BASELINE=LAUNCHER disk.sh [ROUNDS]
#
# Without RABBITMQ_HOME or BASELINE, that broker is left out.
# shellcheck source=brokers.sh
. "$(dirname "$0")/brokers.sh"
set -o pipefail
messages=${MESSAGES:-600000}
measured=$jumpmq

note() {
    echo "$1|$broker|$2" | tee -a "$folder/figures" >&2
}

# load QUEUE OPTION...
load() {
    "$measured" perf -h "$(uri "$alone")" --format json -s 1000 -f persistent --durable --queue-args x-queue-type=quorum -u "$@" |
        tr -d ' \n' >"$folder/result"
}

# confirm PERCENTILE: that confirm latency of the last load.
confirm() {
    sed -E "s/.*\"confirm_latency_us\":[^\}]*\"$1\":([0-9]+).*/\1/" "$folder/result"
}

written() {
    sync --file-system "$folder"
    awk '{ printf "%.0f", $7 * 512 }' "/sys/dev/block/$(stat --format %Hd:%Ld "$folder")/stat"
}

# full_rate NAME QUEUE OPTION...
full_rate() {
    local bytes began
    bytes=$(written)
    began=$EPOCHREALTIME
    load "${@:2}" -c 1000 -q 500 -C "$messages"
    note "$1: per second" "$(awk "BEGIN { print $messages / ($EPOCHREALTIME - $began) }")"
    note "$1: bytes written per byte" "$(awk "BEGIN { print ($(written) - $bytes) / $messages / 1000 }")"
}

# one_at_a_time NAME QUEUE OPTION...
one_at_a_time() {
    load "${@:2}" -c 1 -z 10
    for part in p50 p99; do note "$1: confirm $part, µs" "$(confirm $part)"; done
}

round() {
    if [ "$broker" = RabbitMQ ]; then
        begin_rabbitmq "$alone"
    else
        [ "$broker" = JumpMQ ] && jumpmq=$measured || jumpmq=$BASELINE
        begin_alone
    fi
    local started=$!
    load warm-up -c 1000 -q 500 -C "$messages" -D "$messages"
    full_rate "Consumers keep up" flowing -D "$messages"
    one_at_a_time "One at a time, consumed" flowing
    full_rate "The queue fills" filling -y 0
    one_at_a_time "One at a time, no consumer" filling -y 0
    end "$alone" KILL
    wait "$started" 2>/dev/null || true
    rm -rf "${folder:?}/n$alone"
}

brokers=(JumpMQ ${BASELINE:+Baseline} ${RABBITMQ_HOME:+RabbitMQ})
order=("${brokers[@]}")
for _ in $(seq "${1:-3}"); do
    for broker in "${order[@]}"; do round; done
    order=("${order[@]:1}" "${order[0]}")
done
echo "| |$(printf ' %s |' "${brokers[@]}")"
echo "|---|$(printf -- '--:|%.0s' "${brokers[@]}")"
awk -F '|' '!seen[$1]++ { print $1 }' "$folder/figures" | while read -r name; do
    echo "| $name |$(for broker in "${brokers[@]}"; do printf ' %s |' "$(summary "$name" "$broker")"; done)"
done
