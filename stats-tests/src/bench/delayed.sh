#!/bin/bash
# Fills a delayed exchange on a node with a heap of 512 MB, kills and restarts the node, and drains the exchange. Prints the time of
# each step and the live heap. Four publishers use different delays, so due order is not publish order. The delay must outlast publishing.
#
#   delayed.sh [MESSAGES [DELAY_SECONDS]]
# shellcheck disable=SC2154 # brokers.sh sets the variables.
messages=${1:-5000000}
delay=${2:-150}
# shellcheck source=/dev/null
. "$(dirname "$0")/brokers.sh"
set -o pipefail

api() {
    curl --silent --fail --user guest:guest --header content-type:application/json "http://127.0.0.1:$((base + 11))/api/$1" "${@:2}"
}

pending() {
    api exchanges/%2F/later | jq .messages_delayed
}

heap() {
    jcmd "$(cat "$folder/n1.pid")" GC.class_histogram | awk '/^Total/ { printf "%d MB", $3 / 1e6 }'
}

expect() {
    [ "$2" = "$messages" ] || {
        echo "$1: $2 messages instead of $messages" >&2
        exit 1
    }
}

JUMPMQ_JAVA_OPTS=-Xmx512m begin 1
api exchanges/%2F/later -X PUT -d '{"type":"x-delayed-message","durable":true,"arguments":{"x-delayed-type":"direct"}}'
for queue in due probe; do
    api "queues/%2F/$queue" -X PUT -d '{"durable":true}'
    api "bindings/%2F/e/later/q/$queue" -d "{\"routing_key\":\"$queue\"}"
done

began=$SECONDS
publishers=()
for extra in 0 2 4 6; do
    "$jumpmq" perf -h "$(uri 1)" -p -e later -k due -u due -y 0 -s 16 -f persistent -c 2000 -C $((messages / 4)) \
        --header x-delay=$(((delay + extra) * 1000)) >/dev/null &
    publishers+=($!)
done
for publisher in "${publishers[@]}"; do wait "$publisher"; done
expect "after publishing" "$(pending)"
echo "$messages messages confirmed in $((SECONDS - began)) s; live heap $(heap)"

end 1 KILL
killed=$SECONDS
JUMPMQ_JAVA_OPTS=-Xmx512m begin 1
echo "ready $((SECONDS - killed)) s after kill -9"
# A message that is due at once leaves only when the node has read all due times.
api exchanges/%2F/later/publish -d '{"routing_key":"probe","payload":"","payload_encoding":"string","properties":{"headers":{"x-delay":1}}}' >/dev/null
for _ in $(seq 300); do
    [ "$(api queues/%2F/probe/get -d '{"count":1,"ackmode":"ack_requeue_false","encoding":"auto"}' | jq length)" = 0 ] || break
    sleep 1
done
echo "releasing $((SECONDS - killed)) s after kill -9; $(pending) pending; live heap $(heap)"

"$jumpmq" perf -h "$(uri 1)" -p -u due -x 0 -q 2000 -D "$messages" -z $((2 * delay + 300)) --format json >"$folder/consumed"
expect "consumed" "$(jq .received "$folder/consumed")"
echo "all consumed $((SECONDS - began - delay)) s after the first was due; $(pending) pending; live heap $(heap)"
