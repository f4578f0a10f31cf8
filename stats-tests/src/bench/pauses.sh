#!/bin/bash
# The pauses of a node with the launcher's defaults, while unacknowledged messages fill its heap and are then replaced.
# The watermark is raised to make room for them, and the machine needs five times as much memory.
#
#   pauses.sh [GIGABYTES [MESSAGE_BYTES]]
#
# shellcheck disable=SC2154 # brokers.sh sets the variables.
# shellcheck source=/dev/null
. "$(dirname "$0")/brokers.sh"

export JUMPMQ_VM_MEMORY_HIGH_WATERMARK_RELATIVE=0.8
JUMPMQ_JAVA_OPTS="${JUMPMQ_JAVA_OPTS:-} -Xlog:gc,safepoint:file=$folder/gc-%p.log::filecount=0" begin_alone
log=$folder/gc-$(cat "$folder/n$alone.pid").log
java -Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider -Dslf4j.internal.verbosity=WARN -XX:+UseSerialGC \
    -cp "$root/broker-plugin/target/jumpmq.jar" "$root/stats-tests/src/bench/java/io/jumpmq/bench/LiveHeap.java" \
    "$(uri "$alone")" "${1:-4}" "${2:-1024}"

echo "Collector: $(sed -n 's/.*Using //p' "$log"); CPU of the node: $(cpu "$alone") ms"
echo "Largest heap after a collection: $(sed -n 's/.*->\([0-9]*\)M.*/\1/p' "$log" | sort -n | tail -n 1) MB"
sed -n 's/.*Safepoint "\([^"]*\)".*Total: \([0-9]*\) ns.*/\2 \1/p' "$log" | sort -n | awk '
    { ms[NR] = $1 / 1e6; cause = $2 }
    END {
        printf "%d pauses: median %.0f ms, 99th percentile %.0f ms, longest %.0f ms (%s)\n",
            NR, ms[int((NR + 1) / 2)], ms[NR - int(NR / 100)], ms[NR], cause
    }'
