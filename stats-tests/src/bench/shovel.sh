#!/bin/bash
# The broker's CPU per message while it moves a backlog of persistent 1 kB messages between classic queues, beside RabbitMQ.
# The brokers take turns. A first round warms them up; the table has the medians and ranges of the others. For Linux.
#
#   usage: RABBITMQ_HOME=DIRECTORY [ROUNDS=3] [MESSAGES=50000] shovel.sh

# shellcheck source=/dev/null
. "$(dirname "$0")/brokers.sh"
: "${base:?}" "${folder:?}" "${jumpmq:?}"
set -o pipefail
version=$(rabbitmq_version)
messages=${MESSAGES:-50000}
ours=1
theirs=2

# api METHOD PATH [BODY]: asks the broker whose turn it is.
api() {
    curl -fsS --noproxy '*' -u guest:guest -X "$1" -H 'content-type: application/json' -d "${3:-}" \
        "http://127.0.0.1:$((base + 10 * turn + 1))/api/$2"
}

# Declares a ring, and fills its first queue, "a". The ring's other queue is "b".
fill() {
    api PUT exchanges/%2F/ring '{"type": "x-consistent-hash", "durable": true}'
    for queue in a b; do api PUT "queues/%2F/$queue" '{"durable": true}'; done
    api POST bindings/%2F/e/ring/q/a '{"routing_key": "1"}'
    "$jumpmq" perf -h "$(uri "$turn")" -p -e ring -K -y 0 -f persistent -c 1000 -s 1000 -C "$messages" >/dev/null
    api POST bindings/%2F/e/ring/q/b '{"routing_key": "1"}'
}

# shovel KEYS
shovel() {
    api PUT parameters/shovel/%2F/s "{\"value\": {\"src-uri\": \"amqp://\", \"dest-uri\": \"amqp://\", \"src-queue\": \"a\",
        \"src-delete-after\": $messages, $1}}"
    await_empty parameters/shovel
}

await_empty() {
    for _ in $(seq 400); do
        sleep 0.3
        [ "$(api GET "$1")" != '[]' ] || return 0
    done
    echo "timed out waiting for $1" >&2
    exit 1
}

default_shovel() {
    shovel '"dest-queue": "b"'
}

local_shovel() {
    shovel '"dest-queue": "b", "src-protocol": "local", "dest-protocol": "local"'
}

# RabbitMQ cannot retire a queue. Its users unbind it, and shovel the backlog into the ring.
retirement() {
    if [ "$turn" = "$ours" ]; then
        api POST rings/%2F/ring/retirements '{"queues": ["a"]}' >/dev/null
        await_empty rings/%2F/ring/retirements
    else
        api DELETE bindings/%2F/e/ring/q/a/1
        shovel '"dest-exchange": "ring"'
    fi
}

# measure ROUND FUNCTION
measure() {
    local before spent left
    fill
    sleep 0.5
    before=$(cpu "$turn")
    "$2"
    sleep 0.5
    spent=$(($(cpu "$turn") - before))
    left=$(api POST queues/%2F/b/get '{"count": 1, "ackmode": "ack_requeue_false", "encoding": "base64", "truncate": 1}')
    [[ $left == *"\"message_count\":$((messages - 1))"[!0-9]* ]] || { echo "$2: not all messages arrived: $left" >&2 && exit 1; }
    echo "$1 $2 $turn $((spent * 1000000 / messages))" | tee -a "$folder/nanoseconds" >&2
    for path in queues/%2F/a queues/%2F/b exchanges/%2F/ring; do api DELETE $path; done
}

# row TITLE FUNCTION
row() {
    local columns=()
    for formula in "cost[$theirs] / 1000" "cost[$ours] / 1000" "cost[$ours] / cost[$theirs]"; do
        columns+=("$(awk -v name="$2" "\$1 > 0 && \$2 == name { cost[\$3] = \$4; if (++seen % 2 == 0) print $formula }" "$folder/nanoseconds" |
            sort -g | awk '{ all[NR] = $1 } END { printf "%.3g (%.3g–%.3g)", all[int((NR + 1) / 2)], all[1], all[NR] }')")
    done
    printf '| %s | %s | %s | %s |\n' "$1" "${columns[@]}"
}

"$jumpmq" server --host 127.0.0.1 --port $((base + 10 * ours)) --management-port $((base + 10 * ours + 1)) \
    --prometheus-port none --data-dir "$folder/n$ours" >"$folder/n$ours.log" 2>&1 &
echo $! >"$folder/n$ours.pid"
PLUGINS=rabbitmq_shovel,rabbitmq_management begin_rabbitmq $theirs "management.tcp.ip = 127.0.0.1
management.tcp.port = $((base + 10 * theirs + 1))"
await_clients $ours

order=("$ours" "$theirs")
for round in $(seq 0 "${ROUNDS:-3}"); do
    for workload in default_shovel local_shovel retirement; do
        for turn in "${order[@]}"; do measure "$round" "$workload"; done
    done
    order=("${order[1]}" "${order[0]}")
done
printf '| CPU per message | RabbitMQ %s, µs | JumpMQ, µs | Ratio |\n|---|---|---|---|\n' "$version"
row 'Shovel' default_shovel
row 'Shovel with the protocol local' local_shovel
row 'Retirement, beside a shovel into the ring' retirement
