#!/bin/bash
# A queue with a full deduplication window beside the same queue without one, on one node with a heap of 1 GB.
#
#   [ROUNDS=7] [IDS=5000000] deduplication.sh [classic | quorum]
#
# shellcheck disable=SC2154 # brokers.sh sets the variables.
# shellcheck source=/dev/null
. "$(dirname "$0")/brokers.sh"

JUMPMQ_JAVA_OPTS=-Xmx1g begin_alone
costs WindowCost "$(uri "$alone")" "$(cat "$folder/n$alone.pid")" "${1:-classic}" "${IDS:-5000000}" "${ROUNDS:-7}"
