#!/bin/sh
# Three nodes and five routers under load: an awaited weight change, a router that is cut off and a node that dies.
# Fails if a confirmed message is missing, or if a key is not where 'ring locate' says. Needs curl.
# If $PROMETHEUS names that program, it also checks the dashboard and the alert rules, which needs Python 3.
. "$(dirname "$0")/nodes.sh"

routers="4 5 6 7 8"
queues="q1 q2 q3 q4"
# Thirteen JVMs share this machine.
export JUMPMQ_JAVA_OPTS="${JUMPMQ_JAVA_OPTS:--XX:TieredStopAtLevel=1}"

say() {
    printf '\n== %s\n' "$1"
}

fail() {
    echo "$1" >&2
    exit 1
}

# api NUMBER PATH [CURL OPTION…]
api() {
    url=http://127.0.0.1:$((base + 10 * $1 + 1))/api/$2
    shift 2
    curl -fsS --noproxy '*' -m 20 -u guest:guest -H 'content-type: application/json' "$@" "$url"
}

# wait_for WHAT COMMAND…
wait_for() {
    what=$1
    shift
    tries=300
    until "$@" >/dev/null 2>&1; do
        tries=$((tries - 1))
        [ $tries -gt 0 ] || fail "$(tail -n 5 "$folder"/*.log)
timed out waiting for $what"
        sleep 0.2
    done
}

# start server|router NUMBER [OPTION…]: returns at once.
start() {
    kind=$1 number=$2 at=$((base + 10 * $2))
    shift 2
    "$jumpmq" "$kind" --host 127.0.0.1 --port "$at" --management-port $((at + 1)) --prometheus-port $((at + 2)) \
        --cluster-port $((at + 3)) --cluster-secret-file "$folder/secret" "$@" >"$folder/n$number.log" 2>&1 &
    echo $! >"$folder/n$number.pid"
}

ready() {
    for number; do wait_for "process $number" grep 'is ready' "$folder/n$number.log"; done
}

# seen_as ROUTER STATE
seen_as() {
    api 1 routers | grep "\"name\":\"$1\",\"state\":\"$2\""
}

# confirming NUMBER SINCE: whether the publisher has reported confirms behind this line of its log.
confirming() {
    tail -n +"$(($2 + 1))" "$folder/load$1.log" | grep 'confirmed: [1-9]'
}

all_confirming() {
    for number in $routers; do wc -l <"$folder/load$number.log" >"$folder/load$number.lines"; done
    for number in $routers; do
        wait_for "confirms through r$number" confirming "$number" "$(cat "$folder/load$number.lines")"
    done
}

# take FILE: empties the queues, and appends a line KEY<TAB>QUEUE for each message.
take() {
    for queue in $queues; do
        while api 1 "queues/%2F/$queue/get" -d '{"count":1000,"ackmode":"ack_requeue_false","encoding":"base64"}' \
            >"$folder/got" || fail "cannot read $queue"; grep -q routing_key "$folder/got"; do
            grep -o '"routing_key":"[^"]*"' "$folder/got" | awk -F '"' -v queue="$queue" '{ print $4 "\t" queue }' >>"$1"
            [ "$(grep -o routing_key "$folder/got" | wc -l)" -eq 1000 ] || break
        done
    done
}

# monitor configure|healthy|degraded [ARGUMENT…]
monitor() {
    [ -z "${PROMETHEUS:-}" ] || python3 "$(dirname "$0")/../../broker-plugin/src/test/prometheus/check.py" "$@"
}

# It scrapes the nodes and the first router.
start_prometheus() {
    monitor configure "$folder" $((base + 12)) $((base + 22)) $((base + 32)) $((base + 42))
    "$PROMETHEUS" --config.file "$folder/prometheus.yml" --storage.tsdb.path "$folder/prometheus" \
        --web.listen-address "127.0.0.1:$base" >"$folder/prometheus.log" 2>&1 &
    echo $! >"$folder/prometheus.pid"
}

say "Three nodes and five routers"
start server 1 --node-name n1 --data-dir "$folder/n1"
ready 1
contact=127.0.0.1:$((base + 13))
for number in 2 3; do start server "$number" --node-name "n$number" --data-dir "$folder/n$number" --join "$contact"; done
for number in $routers; do start router "$number" --node-name "r$number" --region "site$((number % 2))" --join "$contact"; done
# shellcheck disable=SC2086
ready 2 3 $routers
[ -z "${PROMETHEUS:-}" ] || start_prometheus
on 1 router list

say "A ring of four quorum queues, an elastic queue, a shovel and a delayed message, and load through each router"
api 4 exchanges/%2F/orders -X PUT -d '{"type":"x-consistent-hash","durable":true}'
for queue in $queues; do
    api 4 "queues/%2F/$queue" -X PUT -d '{"durable":true,"arguments":{"x-queue-type":"quorum","x-queue-leader-locator":"balanced"}}'
    api 4 "bindings/%2F/e/orders/q/$queue" -d '{"routing_key":"10"}' >/dev/null
done
api 4 queues/%2F/tasks -X PUT -d '{"durable":true,"arguments":{"x-queue-type":"quorum","x-elastic":true,"x-tenant-word":1}}'
api 4 queues/%2F/late-orders -X PUT -d '{"durable":true,"arguments":{"x-queue-type":"quorum"}}'
api 4 parameters/shovel/%2F/late-orders -X PUT \
    -d '{"value":{"src-uri":"amqp://","src-queue":"late-orders","dest-uri":"amqp://","dest-exchange":"orders"}}'
api 4 exchanges/%2F/later -X PUT -d '{"type":"x-delayed-message","durable":true,"arguments":{"x-delayed-type":"direct"}}'
api 4 exchanges/%2F/later/publish \
    -d '{"routing_key":"a","properties":{"headers":{"x-delay":3600000}},"payload":"a","payload_encoding":"string"}' >/dev/null
for number in $routers; do
    : >"$folder/load$number.log" # The background job may open it only after all_confirming has looked.
    "$jumpmq" perf -h "amqp://guest:guest@127.0.0.1:$((base + 10 * number))" -p -e orders -K -x 1 -c 100 \
        -f persistent -r 20 -y $((number < 6)) -u tasks >"$folder/load$number.log" 2>&1 &
    echo $! >"$folder/load$number.pid"
done
all_confirming
api 4 exchanges/%2F/amq.default/publish -d '{"routing_key":"tasks","properties":{},"payload":"task","payload_encoding":"string"}' >/dev/null

say "Another weight, awaited on all routers"
on 1 ring set orders q1=20 --yes --await-routers all
all_confirming
monitor healthy "$base"
take "$folder/before" # These may lie where the old ring put them.

say "Router r8 is cut off and node n3 dies"
kill -STOP "$(cat "$folder/n8.pid")"
trap 'kill -CONT "$(cat "$folder/n8.pid")"; cleanup' EXIT
end 3 KILL
wait_for "r8 to be seen as down" seen_as r8 down
on 1 router list
monitor degraded "$base"

say "The router recovers by itself"
kill -CONT "$(cat "$folder/n8.pid")"
wait_for "r8 to be seen as alive" seen_as r8 alive
wait_for "r8 to be ready" api 8 health/checks/ready-to-serve-clients
all_confirming

confirmed=0
for number in $routers; do
    pid=$(cat "$folder/load$number.pid")
    kill "$pid"
    wait "$pid" 2>/dev/null || true
    total=$(grep '^total' "$folder/load$number.log")
    confirmed=$((confirmed + $(echo "${total#*confirmed }" | tr -d , | cut -d ' ' -f 1)))
done
take "$folder/after"

# There may be more: a message can arrive although its confirm does not.
found=$(cat "$folder/before" "$folder/after" | wc -l)
[ "$found" -ge "$confirmed" ] || fail "found $found messages, but $confirmed were confirmed"
cut -f 1 "$folder/after" | on 1 ring locate orders | cut -f 1,3 | diff - "$folder/after" || fail "keys are on the wrong queue"
say "Found $found messages for $confirmed confirms; all $(wc -l <"$folder/after") since the change lie where 'ring locate' says"
