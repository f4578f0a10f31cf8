#!/bin/bash
# Ordered rings: the brokers' CPU per message, the pause of a weight change, and the delays of keys under a backlog. For Linux.
#
#   [NODES=1|3] [ROUNDS=5] [DURATION=2] ordered.sh
#
# One node has classic queues; three nodes have quorum queues.
# shellcheck disable=SC2154 # brokers.sh sets the variables.
# shellcheck source=/dev/null
. "$(dirname "$0")/brokers.sh"

case ${NODES:-1} in
    1) begin_alone && node=$alone type=classic ;;
    3) begin_three && node=1 type=quorum ;;
    *) echo "NODES must be 1 or 3" >&2 && exit 2 ;;
esac
mapfile -t pids < <(cat "$folder"/n*.pid)
measure() {
    local class=$1
    shift
    java -Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider -Dslf4j.internal.verbosity=WARN \
        -XX:TieredStopAtLevel=1 -cp "$root/broker-plugin/target/jumpmq.jar" \
        "$root/stats-tests/src/bench/java/io/jumpmq/bench/$class.java" "$(uri "$node")" "$type" "${ROUNDS:-5}" "$@"
}
measure OrderedRings "${DURATION:-2}" "${pids[@]}"
measure MovedKeys
