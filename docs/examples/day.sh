#!/bin/sh
# An operator's day with three nodes under load: a ring over all of them, another weight, a node that dies and comes back, a rolling
# upgrade, a node that is replaced. Fails if a publish is nacked, or a confirmed message is missing.
. "$(dirname "$0")/nodes.sh"

rate=${RATE:-200}
expected=0

say() {
    printf '\n== %s\n' "$1"
}

# load NUMBER…: publishes through these nodes from now on: confirmed and persistent, with a key for each message.
load() {
    for through; do
        "$jumpmq" perf -h "amqp://guest:guest@127.0.0.1:$((base + 10 * through))" -p -e orders -K -x 1 -y 0 -c 100 \
            -f persistent -r "$rate" >"$folder/load$through.log" 2>&1 &
        echo $! >"$folder/load$through.pid"
    done
    for through; do
        until grep -qs 'confirmed: [1-9]' "$folder/load$through.log"; do
            kill -0 "$(cat "$folder/load$through.pid")" 2>/dev/null || {
                cat "$folder/load$through.log" >&2
                exit 1
            }
            sleep 0.2
        done
    done
}

# unload NUMBER…: ends the load through these nodes, unless it has ended with its node, and notes what was confirmed.
unload() {
    for through; do
        pid=$(cat "$folder/load$through.pid")
        kill "$pid" 2>/dev/null || true
        wait "$pid" 2>/dev/null || true
        total=$(grep '^total' "$folder/load$through.log")
        rm "$folder/load$through.pid" "$folder/load$through.log"
        echo "Through n$through: confirmed ${total#*confirmed }"
        case $total in *nacked*) exit 1 ;; esac
        expected=$((expected + $(echo "${total#*confirmed }" | tr -d , | cut -d ' ' -f 1)))
    done
}

# There may be more: a message can arrive although its confirm does not. A queue has no count while its leader changes.
require_all() {
    deadline=$(($(date +%s) + 60))
    until
        found=$(on 1 ctl -s list_queues messages | awk '{ sum += $1 } END { print sum + 0 }')
        [ "$found" -ge "$expected" ]
    do
        [ "$(date +%s)" -lt "$deadline" ] || {
            echo "$found messages are there, and $expected were confirmed" >&2
            exit 1
        }
    done
    echo "$found messages are there, of $expected that have to be."
    expected=$found
}

say "Three nodes, and a ring of twelve quorum queues: each node leads four"
three
for number in 1 2 3; do
    queues="" bindings=""
    for i in 1 2 3 4; do
        queues="$queues,{\"name\":\"q$number$i\",\"vhost\":\"/\",\"durable\":true,\"auto_delete\":false,\"arguments\":{\"x-queue-type\":\"quorum\"}}"
        bindings="$bindings,{\"source\":\"orders\",\"vhost\":\"/\",\"destination\":\"q$number$i\",\"destination_type\":\"queue\",\"routing_key\":\"10\",\"arguments\":{}}"
    done
    cat >"$folder/definitions.json" <<JSON
{"exchanges": [{"name":"orders","vhost":"/","type":"x-consistent-hash","durable":true,"auto_delete":false,"arguments":{}}],
 "queues": [${queues#,}], "bindings": [${bindings#,}]}
JSON
    on "$number" ctl -q import_definitions "$folder/definitions.json"
done
on 2 ring check orders

say "Load through each node, and another weight: as few keys move as can be"
load 1 2 3
on 2 ring set orders q11=20 --yes
unload 1 2 3
require_all

say "Node 3 dies; the others take over its queues, and no key moves"
load 1 2 3
end 3 KILL
on 1 queues quorum_status q31
on 1 cluster status || true

say "It comes back and catches up"
begin 3
on 1 ctl -q -t 120 await_online_nodes 3
unload 1 2 3
require_all

say "A rolling upgrade: each node is drained, stopped and started"
load 1 2 3
for number in 1 2 3; do
    on "$number" ctl -q -t 120 await_online_quorum_plus_one
    on "$number" ctl drain
    end "$number"
    unload "$number"
    begin "$number"
    on "$number" ctl -q -t 120 await_online_nodes 3
    load "$number"
done
unload 1 2 3
require_all
on 1 ring check orders

say "Node 3 is lost for good, and a fresh one takes its place"
load 1 2
on 3 ctl -q -t 120 await_online_quorum_plus_one
end 3 KILL
until on 1 cluster status >"$folder/status" && grep unreachable "$folder/status"; do sleep 0.2; done
on 1 cluster forget n3 --yes
begin 4 --join 127.0.0.1:$((base + 13))

say "The new node gets a replica of each queue, and then its share of the leaders"
load 4
on 1 ctl -q -t 120 await_online_quorum_plus_one
on 1 queues rebalance all
unload 1 2 4
require_all
on 4 ring check orders

say "No publish was nacked, and no confirmed message was lost"
