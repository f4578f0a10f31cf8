#!/bin/bash
# JumpMQ beside RabbitMQ: each is started afresh for each round, and they take turns in going first. Figures go to standard error as they come; at the
# end, a table of medians, with the least and the most. For Linux.
#
#   RABBITMQ_HOME=DIRECTORY beside.sh speed|memory|idle [ROUNDS]
#
# speed runs the part single of benchmarks.sh, without changing the published page.
case ${1:-} in
    speed) ROUNDS=${2:-5} OUTPUT=$(dirname "$0")/../../target/speed exec "$(dirname "$0")/benchmarks.sh" single ;;
    memory | idle) ;;
    *) echo "usage: $0 speed|memory|idle [ROUNDS]" >&2 && exit 2 ;;
esac
. "$(dirname "$0")/brokers.sh"
set -o pipefail
version=$(rabbitmq_version)
ulimit -n 16384
seconds=5
persistent=(-f persistent --durable)

note() {
    echo "$1|$broker|$2" | tee -a "$folder/figures" >&2
}

load() {
    "$jumpmq" perf -h "$(uri $alone)" --format json -s 1000 "$@" | tr -d ' \n' >"$folder/result"
}

ring() {
    load -t x-consistent-hash --queue-pattern t-%d --queue-pattern-to 48 -y 48 -x 2 -K "$@"
}

# result NAME [PART]: a number of the last load.
result() {
    sed -E "s/.*\"$1\":${2:+[^\}]*\"$2\":}([0-9]+).*/\1/" "$folder/result"
}

# resident [VmHWM]: in kB.
resident() {
    awk -v name="${1:-VmRSS}:" '$1 == name { print $2 }' "/proc/$(cat "$folder/n$alone.pid")/status"
}

# Logs in as guest, without heartbeats, and opens a channel.
connect() {
    local socket
    exec {socket}<>"/dev/tcp/127.0.0.1/$((base + 10 * alone))"
    printf 'AMQP\0\0\x09\1\1\0\0\0\0\0\x24\0\x0a\0\x0b\0\0\0\0\5PLAIN\0\0\0\x0c\0guest\0guest\5en_US\xce' >&"$socket"
    printf '\1\0\0\0\0\0\x0c\0\x0a\0\x1f\7\xff\0\2\0\0\0\0\xce\1\0\0\0\0\0\x08\0\x0a\0\x28\1/\0\0\xce\1\0\1\0\0\0\5\0\x14\0\x0a\0\xce' >&"$socket"
    for _ in start tune open-ok channel.open-ok; do LC_ALL=C read -r -d $'\xce' -u "$socket"; done
}

# A subshell, with which its connections end.
idle() (
    sleep 22
    note "at rest, MB" $(($(resident) / 1024))
    for count in 2000 8000; do
        before=$(resident)
        for _ in $(seq $count); do connect; done
        sleep 25
        note "$count idle connections more, kB each" "$(awk "BEGIN { print ($(resident) - $before) / $count }")"
    done
    load --durable -a -r 5000 -z 2
    before=$(cpu $alone)
    load --durable -a -r 1000 -z 15
    note "1,000/s beside them: CPU, ms a second" $((($(cpu $alone) - before) / 15))
    for part in p99 max; do note "1,000/s beside them: $part, µs" "$(result latency_us $part)"; done
)

backlog() {
    load "${persistent[@]}" -y 0 -c 1000 -C 1000000
    note "backlog of 1,000,000 (all written), MB" $(($(resident) / 1024))
}

memory() {
    ring "${persistent[@]}" -c 1000 -q 500 -z $seconds
    ring --durable -a -z $seconds
    note "ring at full rate, at most, MB" $(($(resident VmHWM) / 1024))
    sleep 60
    note "a minute later, MB" $(($(resident) / 1024))
    backlog
    load --durable -x 0 -q 500 -D 1000000
    sleep 2
    note "2 s after it is drained, MB" $(($(resident) / 1024))
}

start_afresh() {
    if [ -f "$folder/n$alone.pid" ]; then
        end $alone KILL
        wait "$started" 2>/dev/null || true
        rm -rf "${folder:?}/n$alone"
    fi
    if [ "$broker" = JumpMQ ]; then begin_alone; else begin_rabbitmq $alone; fi
    started=$!
}

order=(JumpMQ RabbitMQ)
for _ in $(seq "${2:-5}"); do
    for broker in "${order[@]}"; do
        start_afresh
        "$1"
    done
    order=("${order[1]}" "${order[0]}")
done
printf '| | RabbitMQ %s | JumpMQ | JumpMQ / RabbitMQ |\n|---|---|---|---|\n' "$version"
awk -F '|' '!seen[$1]++ { print $1 }' "$folder/figures" | while read -r name; do
    echo "$name|$(summary "$name" RabbitMQ)|$(summary "$name" JumpMQ)" | awk -F '|' '{ printf "| %s | %s | %s | %.3g |\n", $1, $2, $3, $3 / $2 }'
done
