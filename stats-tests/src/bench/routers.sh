#!/bin/sh
# The figures of routers, with one node and real sockets on loopback.
#
#   routers.sh memory          resident MB of a router at rest, beside its node
#   routers.sh cpu [ROUNDS]    µs of CPU per message, direct and through a router; the first rounds warm up. Takes PERSISTENT=1 and MESSAGES
#   routers.sh spread [ROUNDS] ms until 100 routers in four processes have reported a ring change; needs javac
case ${1:-} in
    memory | cpu | spread) ;;
    *) sed -n 's/^#   //p' "$0" >&2 && exit 2 ;;
esac
rounds=${2:-10}
# shellcheck source=stats-tests/src/bench/brokers.sh
. "$(dirname "$0")/brokers.sh"

# api PATH [CURL OPTION…]: asks the first node.
api() {
    url=http://127.0.0.1:$((base + 11))/api/$1
    shift
    curl -fsS --noproxy '*' -m 20 -u guest:guest -H 'content-type: application/json' "$@" "$url"
}

# await_routers COUNT SECONDS_BETWEEN_POLLS: until so many routers have the whole catalog.
await_routers() {
    deadline=$(($(date +%s) + 120))
    until [ "$(api routers | grep -o '"lag":0' | wc -l)" -eq "$1" ]; do
        [ "$(date +%s)" -lt $deadline ] || { tail "$folder"/*.log >&2 && exit 1; }
        sleep "$2"
    done
}

# begin_router NUMBER NODE
begin_router() {
    at=$((base + 10 * $1))
    "$jumpmq" router --node-name "r$1" --host 127.0.0.1 --port $at --management-port $((at + 1)) --prometheus-port $((at + 2)) \
        --cluster-port $((at + 3)) --cluster-secret-file "$folder/secret" --join "127.0.0.1:$((base + 10 * $2 + 3))" >"$folder/n$1.log" 2>&1 &
    echo $! >"$folder/n$1.pid"
    until grep -q 'is ready' "$folder/n$1.log"; do
        kill -0 $! || { cat "$folder/n$1.log" >&2 && exit 1; }
        sleep 0.2
    done
}

resident() {
    awk '/^VmRSS/ { printf "%.1f", $2 / 1024 }' "/proc/$(cat "$folder/n$1.pid")/status"
}

measure_memory() {
    begin 1
    begin_router 2 1
    echo "seconds after the start, router, node"
    for seconds in 15 30 45; do
        sleep 15
        echo "$seconds $(resident 2) $(resident 1)"
    done
}

# load PUBLISHER CONSUMER [OPTION…]: sends messages of 1,000 bytes with confirms through a ring of eight queues.
load() {
    publisher=$(uri "$1") consumer=$(uri "$2")
    shift 2
    "$jumpmq" perf -h "$consumer" -p --queue-pattern q-%d --queue-pattern-to 8 -x 0 -y 8 -q 500 -D "$messages" >/dev/null &
    consuming=$!
    sleep 1 # Without consumers it would measure a backlog.
    "$jumpmq" perf -h "$publisher" -p -e ring -K -s 1000 -y 0 -c 1000 -C "$messages" "$@" >/dev/null
    wait $consuming
}

# As load; prints µs per message for the node and the router together.
cost() {
    before=$(cpu 1 2)
    load "$@"
    echo "$before $(cpu 1 2) $messages" | awk '{ printf "%.2f", ($2 - $1) * 1000 / $3 }'
}

measure_cpu() {
    messages=${MESSAGES:-200000}
    begin 1
    begin_router 2 1
    "$jumpmq" perf -h "$(uri 1)" -t x-consistent-hash -e ring --queue-pattern q-%d --queue-pattern-to 8 -y 8 -C 1 --durable >/dev/null
    echo "direct, published through the router, ratio, also consumed through it, ratio"
    for _ in $(seq "$rounds"); do
        echo "$(cost 1 1 "$@") $(cost 2 1 "$@") $(cost 2 2 "$@")" | awk '{ printf "%s %s %.2f %s %.2f\n", $1, $2, $2 / $1, $3, $3 / $1 }'
    done
}

measure_spread() {
    begin 1
    jar=$root/broker-plugin/target/jumpmq.jar
    sources=$root/broker-plugin/src/test/java/io/jumpmq/app
    javac -cp "$jar" -d "$folder/classes" "$sources/ManyRouters.java" "$sources/EmbeddedRouter.java"
    for site in a b c d; do
        java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$jar:$folder/classes" io.jumpmq.app.ManyRouters \
            $site 25 127.0.0.1:$((base + 13)) "$folder/secret" >"$folder/$site.log" 2>&1 &
        echo $! >"$folder/$site.pid"
    done
    api exchanges/%2F/ring -X PUT -d '{"type":"x-consistent-hash","durable":true}'
    api queues/%2F/q -X PUT -d '{"durable":true}'
    api bindings/%2F/e/ring/q/q -d '{"routing_key":"1"}' >/dev/null
    await_routers 100 1
    for weight in $(seq 2 $((rounds + 1))); do
        sleep 1
        start=$(date +%s%3N)
        api rings/%2F/ring/weights -X PUT -d "{\"weights\":[{\"destination\":\"q\",\"destination_type\":\"queue\",\"weight\":$weight}]}" >/dev/null
        await_routers 100 0.02
        echo $(($(date +%s%3N) - start))
    done
}

case $1 in
    memory) measure_memory ;;
    cpu) measure_cpu ${PERSISTENT:+-f persistent} ;;
    spread) measure_spread ;;
esac
