#!/bin/sh
# What a message costs that passes through another node than its queue's home: CPU of all three nodes, in µs per message published and consumed.
#
#   [BROKER=rabbitmq] [TRANSIENT=600000] [PERSISTENT=150000] cluster.sh [ROUNDS]
#
# 48 queues of one ring are at home on the first node. Publishers want confirms, or RabbitMQ may drop what they sent last. The first rounds warm up.
rounds=${1:-7}
. "$(dirname "$0")/brokers.sh"
begin_three
transient=${TRANSIENT:-600000}
persistent=${PERSISTENT:-150000}

# declare_queues NODE PREFIX
declare_queues() {
    home=$(uri "$1") prefix=$2
    "$jumpmq" perf -h "$home" -t x-consistent-hash -e "$prefix" --queue-pattern "$prefix-%d" --queue-pattern-to 48 -y 48 -C 1 --durable >/dev/null
}

# pass PREFIX PUBLISHER CONSUMER COUNT [OPTION…]: publishes at one node and consumes at one; what the publisher says.
pass() {
    prefix=$1 publisher=$(uri "$2") consumer=$(uri "$3") count=$4
    shift 4
    "$jumpmq" perf -h "$consumer" -p --queue-pattern "$prefix-%d" --queue-pattern-to 48 -x 0 -y 48 -q 200 -D "$count" >/dev/null &
    consuming=$!
    sleep 1 # Without consumers it would be a backlog that is measured.
    "$jumpmq" perf -h "$publisher" -p -e "$prefix" -K -s 1000 -y 0 -C "$count" "$@"
    wait $consuming
}

# As pass; µs per message.
cost() {
    [ "$2" = $alone ] && nodes=$alone || nodes="1 2 3"
    before=$(cpu $nodes)
    pass "$@" >/dev/null
    echo "$before $(cpu $nodes) $4" | awk '{ printf "%.2f", ($2 - $1) * 1000 / $3 }'
}

# confirm_p50 NODE: at 1,000 persistent messages a second, in µs.
confirm_p50() {
    pass kept "$1" 1 2000 -r 1000 -c 1000 -f persistent | sed -n 's/^confirm latency .* 50% \([0-9,]*\),.*/\1/p'
}

declare_queues 1 fast
declare_queues 1 kept
if is_jumpmq; then
    begin_alone
    declare_queues $alone fast
fi
for round in $(seq "$rounds"); do
    echo "round $round, µs of CPU per message"
    ! is_jumpmq || echo "  transient, a node on its own    $(cost fast $alone $alone "$transient" -c 2000)"
    echo "  transient                       $(cost fast 1 1 "$transient" -c 2000)"
    echo "  published at another node       $(cost fast 2 1 "$transient" -c 2000)"
    echo "  consumed at another node        $(cost fast 1 2 "$transient" -c 2000)"
    echo "  persistent, confirmed           $(cost kept 1 1 "$persistent" -f persistent -c 2000)"
    echo "  published at another node       $(cost kept 2 1 "$persistent" -f persistent -c 2000)"
    echo "  confirm p50 at 1,000/s, µs      $(confirm_p50 1)"
    echo "  published at another node       $(confirm_p50 2)"
done
