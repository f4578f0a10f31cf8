# For the scripts beside it: nodes on this machine, which end with the script. Ports begin at $BASE (default 27000).
# If $KEEP_LOGS names a directory, the nodes' logs are copied there at the end.
set -eu

home=$(cd "$(dirname "$0")/../.." && pwd)
# The launcher is at the top of a clone, in the tarball's bin, or on the path if the Debian package has installed it.
jumpmq=${JUMPMQ:-$(PATH=$home:$home/bin:$PATH && command -v jumpmq)}
base=${BASE:-27000}
folder=$(mktemp -d)

cleanup() {
    trap - EXIT INT TERM
    for file in "$folder"/*.pid; do kill "$(cat "$file" 2>/dev/null)" 2>/dev/null || true; done
    wait
    [ -z "${KEEP_LOGS:-}" ] || cp "$folder"/n[0-9]*.log "$KEEP_LOGS" || true
    rm -rf "$folder"
}
trap cleanup EXIT
trap 'exit 1' INT TERM

# begin NUMBER [OPTION…]: starts a node, whose ports are 10 behind those of the one before it. Returns when clients are let in.
begin() {
    number=$1
    at=$((base + 10 * number))
    shift
    "$jumpmq" server --node-name "n$number" --host 127.0.0.1 --data-dir "$folder/n$number" \
        --port "$at" --management-port $((at + 1)) --prometheus-port $((at + 2)) --cluster-port $((at + 3)) \
        --cluster-secret-file "$folder/secret" "$@" >>"$folder/n$number.log" 2>&1 &
    echo $! >"$folder/n$number.pid"
    tries=12
    until on "$number" ctl -q -t 10 await_startup 2>/dev/null; do
        tries=$((tries - 1))
        kill -0 "$(cat "$folder/n$number.pid")" 2>/dev/null && [ $tries -gt 0 ] || {
            cat "$folder/n$number.log" >&2
            exit 1
        }
    done
}

# on NUMBER COMMAND…: asks a node.
on() {
    uri=http://127.0.0.1:$((base + 10 * $1 + 1))
    shift
    JUMPMQ_URI=$uri "$jumpmq" "$@"
}

# end NUMBER [SIGNAL]
end() {
    pid=$(cat "$folder/n$1.pid")
    kill "-${2:-TERM}" "$pid"
    wait "$pid" 2>/dev/null || true
    rm "$folder/n$1.pid"
}

three() {
    begin 1
    begin 2 --join 127.0.0.1:$((base + 13))
    begin 3 --join 127.0.0.1:$((base + 13))
    on 1 ctl -q -t 120 await_online_nodes 3
}
