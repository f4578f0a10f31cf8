#!/bin/bash
# A queue with a full deduplication window beside the same queue without one, on one node with a heap of 1 GB.
#
#   [ROUNDS=7] [IDS=5000000] deduplication.sh [classic | quorum]
#
# shellcheck disable=SC2154 # brokers.sh sets the variables.
# shellcheck source=/dev/null
. "$(dirname "$0")/brokers.sh"

JUMPMQ_JAVA_OPTS=-Xmx1g begin_alone
java -Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider -Dslf4j.internal.verbosity=WARN \
    -cp "$root/broker-plugin/target/jumpmq.jar" "$root/stats-tests/src/bench/java/io/jumpmq/bench/WindowCost.java" \
    "$(uri "$alone")" "$(cat "$folder/n$alone.pid")" "${1:-classic}" "${IDS:-5000000}" "${ROUNDS:-7}"
