#!/bin/sh
# What three nodes take at rest, how fast they agree on changes and on a new leader, and how long a fourth takes to join a large catalog.
#
#   [BROKER=rabbitmq] catalog.sh [ROUNDS]
rounds=${1:-3}
. "$(dirname "$0")/brokers.sh"
begin_three

at_rest() {
    sleep 120 # Until then Java compiles what a node does now and then.
    before=$(cpu 1 2 3)
    sleep 30
    echo "$before $(cpu 1 2 3)" | awk '{ printf "at rest: %.2f %% of a core each; resident, MB:", ($2 - $1) / 3 / 300 }'
    for number in 1 2 3; do awk '/VmRSS/ { printf " %d", $2 / 1024 }' "/proc/$(cat "$folder/n$number.pid")/status"; done
    echo
}

fail_over() {
    leader=$(on 1 cluster status | sed -n 's/^n\([0-9]\) *leader.*/\1/p')
    bindings=http://127.0.0.1:$((base + 10 * (leader % 3 + 1) + 1))/api/bindings/%2F/e/amq.topic/e/amq.fanout
    began=$(date +%s%N)
    end "$leader" KILL
    curl -fsS --retry 20 --retry-delay 1 -u guest:guest -H content-type:application/json -d "{\"routing_key\":\"$began\"}" "$bindings"
    echo "the leader is killed: $((($(date +%s%N) - began) / 1000000)) ms until the next bind"
    begin "$leader"
    on 1 ctl -q -t 120 await_online_nodes 3
}

join_large() {
    queue='{"name":"q&","vhost":"/","durable":true}'
    binding='{"source":"large","vhost":"/","destination":"q&","destination_type":"queue","routing_key":"100"}'
    cat >"$folder/large.json" <<JSON
{"exchanges": [{"name":"large","vhost":"/","type":"x-consistent-hash","durable":true}],
 "queues": [$(seq 10000 | sed "s|.*|$queue|" | paste -sd,)], "bindings": [$(seq 10000 | sed "s|.*|$binding|" | paste -sd,)]}
JSON
    on 1 ctl -q import_definitions "$folder/large.json"
    sleep 5
    began=$(date +%s%N)
    begin 4 --join 127.0.0.1:$((base + 13))
    echo "a node joins 10,000 queues on 1,000,000 buckets: $((($(date +%s%N) - began) / 1000000)) ms until clients are let in"
    on 4 ring check large
}

! is_jumpmq || at_rest
for _ in $(seq "$rounds"); do
    for number in 1 2; do
        echo "through n$number: $(java -XX:TieredStopAtLevel=1 -cp "$root/broker-plugin/target/jumpmq.jar" \
            "$root/broker-plugin/src/test/java/io/jumpmq/app/CatalogSpeed.java" "$(uri "$number")" | grep -v DEBUG | paste -sd ' ')"
    done
done
is_jumpmq || exit 0
for _ in $(seq "$rounds"); do fail_over; done
join_large
