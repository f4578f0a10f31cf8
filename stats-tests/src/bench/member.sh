#!/bin/sh
# What local messages cost a member of a cluster, beside a node on its own: µs of CPU each, without Java's compilers.
#
#   member.sh [ROUNDS]
#
# Both are loaded at the same time: a machine's speed changes by more from one second to the next than they differ. The first rounds warm up.
rounds=${1:-20}
. "$(dirname "$0")/brokers.sh"
begin_three
messages=400000

# work NODE…: what they have taken without their compilers, in ms.
work() {
    for node; do
        grep -ls CompilerThre "/proc/$(cat "$folder/n$node.pid")"/task/*/comm | sed 's/comm$/schedstat/' | xargs cat
    done | awk -v all="$(cpu "$@")" '{ all -= $1 / 1e6 } END { print all }'
}

load() {
    "$jumpmq" perf -h "$(uri "$1")" -t x-consistent-hash --durable --queue-pattern q-%d --queue-pattern-to 8 -y 8 -x 2 -K -s 1000 \
        -q 500 -c 1000 -C $((messages / 2)) >/dev/null
}

begin_alone
echo "on its own, member, ratio, the two other members"
for _ in $(seq "$rounds"); do
    before="$(work $alone) $(work 1) $(work 2 3)"
    load $alone &
    load 1
    wait $!
    echo "$before $(work $alone) $(work 1) $(work 2 3)" | awk -v n=$((messages / 1000)) \
        '{ printf "%.2f %.2f %.3f %.2f\n", ($4 - $1) / n, ($5 - $2) / n, ($5 - $2) / ($4 - $1), ($6 - $3) / n }'
done
