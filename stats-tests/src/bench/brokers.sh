# For the scripts beside it: nodes of JumpMQ, or with BROKER=rabbitmq of RabbitMQ 4, on the same ports.
# RABBITMQ_HOME is the directory that holds RabbitMQ's sbin and plugins; its Erlang must be first in PATH.
BASE=${BASE:-27200}
root=$(cd "$(dirname "$0")/../../.." && pwd)
JUMPMQ=${JUMPMQ:-$root/jumpmq}
. "$root/docs/examples/nodes.sh"

is_jumpmq() {
    [ "${BROKER:-jumpmq}" = jumpmq ]
}

uri() {
    echo "amqp://guest:guest@127.0.0.1:$((base + 10 * $1))"
}

# cpu NUMBER…: what these nodes have taken, in ms.
cpu() {
    for node; do cat "/proc/$(cat "$folder/n$node.pid")/stat"; done \
        | awk -v hz="$(getconf CLK_TCK)" '{ sub(/.*\) /, ""); sum += $12 + $13 } END { printf "%d", sum * 1000 / hz }'
}

# summary NAME BROKER: the median (of an even number the lower one), the least, the most.
summary() {
    awk -F '|' -v name="$1" -v broker="$2" '$1 == name && $2 == broker { print $3 }' "$folder/figures" | sort -g \
        | awk '{ all[NR] = $1 < 100 ? sprintf("%.3g", $1) : sprintf("%.0f", $1) } END { print all[int((NR + 1) / 2)], "(" all[1] "–" all[NR] ")" }'
}

# costs CLASS ARGUMENT…: compiles and runs a client that uses Costs.java.
costs() {
    local class=$1 jar=$root/broker-plugin/target/jumpmq.jar sources=$root/stats-tests/src/bench/java/io/jumpmq/bench
    shift
    javac -proc:none -encoding UTF-8 -cp "$jar" -d "$folder/classes" "$sources/$class.java" "$sources/Costs.java"
    java -Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider -Dslf4j.internal.verbosity=WARN \
        -cp "$folder/classes:$jar" "io.jumpmq.bench.$class" "$@"
}

await_clients() {
    for _ in $(seq 60); do
        sleep 1
        "$jumpmq" perf -h "$(uri "$1")" -u "ready-$1" --durable -C 1 >/dev/null 2>&1 && return
    done
    cat "$folder/n$1.log" >&2
    exit 1
}

# The number of a node of JumpMQ that is no member.
alone=4

begin_alone() {
    "$jumpmq" server --host 127.0.0.1 --port $((base + 10 * alone)) --management-port 0 --prometheus-port 0 \
        --data-dir "$folder/n$alone" >"$folder/n$alone.log" 2>&1 &
    echo $! >"$folder/n$alone.pid"
    await_clients $alone
}

# Prints the version of the RabbitMQ in RABBITMQ_HOME, and fails unless it is 4 or newer.
rabbitmq_version() {
    for application in "${RABBITMQ_HOME:-}"/plugins/rabbit-[4-9].*; do
        [ -e "$application" ] && [ -x "$RABBITMQ_HOME/sbin/rabbitmq-server" ] && echo "${application##*/rabbit-}" && return
    done
    echo "no RabbitMQ 4 in RABBITMQ_HOME='${RABBITMQ_HOME:-}': set it to the directory that holds RabbitMQ's sbin and plugins" >&2
    return 2
}

# begin_rabbitmq NUMBER [SETTING]
begin_rabbitmq() {
    rabbitmq_version >/dev/null
    printf '%s\n' 'distribution.listener.interface = 127.0.0.1' "${2:-}" >"$folder/rabbitmq.conf"
    export ERL_EPMD_PORT="$base" ERL_EPMD_ADDRESS=127.0.0.1
    if [ ! -f "$folder/ports.pid" ]; then
        epmd &
        echo $! >"$folder/ports.pid"
    fi
    echo "[rabbitmq_consistent_hash_exchange${PLUGINS:+,$PLUGINS}]." >"$folder/plugins"
    HOME=$folder RABBITMQ_CONF_ENV_FILE=$folder/none RABBITMQ_CONFIG_FILE=$folder/rabbitmq.conf RABBITMQ_NODENAME=n$1@localhost \
        RABBITMQ_NODE_IP_ADDRESS=127.0.0.1 RABBITMQ_NODE_PORT=$((base + 10 * $1)) RABBITMQ_DIST_PORT=$((base + 10 * $1 + 3)) \
        RABBITMQ_MNESIA_BASE=$folder/n$1 RABBITMQ_LOG_BASE=$folder RABBITMQ_ENABLED_PLUGINS_FILE=$folder/plugins \
        RABBITMQ_PID_FILE=$folder/n$1.pid "$RABBITMQ_HOME/sbin/rabbitmq-server" >"$folder/n$1.log" 2>&1 </dev/null &
    await_clients "$1"
}

begin_three() {
    if is_jumpmq; then
        three
    else
        for number in 1 2 3; do begin_rabbitmq "$number" 'cluster_formation.classic_config.nodes.1 = n1@localhost'; done
    fi
}
