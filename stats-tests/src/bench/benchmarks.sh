#!/bin/bash
# Reproduces the figures of stats-tests/BENCHMARKS.md on Linux.
#
#   usage: [VARIABLE=VALUE...] benchmarks.sh PART...
#
#   These parts keep their samples in results/PART.tsv, and rewrite their tables and the charts:
#     job           ordered work on three nodes beside RabbitMQ, in six situations and at full rate
#     spread        workers that subscribe to all queues of a ring, beside hand-tuned priorities and RabbitMQ
#     single, tls   one node beside RabbitMQ
#     quorum        three nodes beside RabbitMQ
#     backlog       the queue type elastic beside a plain quorum queue, on three nodes
#     cold          a backlog that is larger than the page cache, beside RabbitMQ; TMPDIR must be on a disk
#     costly        a quiet queue beside the costliest requests, beside RabbitMQ; TMPDIR must be on a disk
#     scale         JumpMQ with ten times the queues, connections and backlog
#     queues        thousands of queues on three nodes, beside RabbitMQ
#     connections   thousands of connections, beside RabbitMQ
#     interfaces    the HTTP API, the metrics and the command line with many queues, beside RabbitMQ
#     render        measures nothing
#   These parts, with messages of 1 MiB, keep their samples likewise, and only print their tables:
#     large         one node's CPU and resident memory beside RabbitMQ
#     verify        a TLS listener with verify_peer beside one without
#     links         three nodes with TLS between them beside three without
#   These parts keep their output in results/PART.txt:
#     elastic, replica, routers, ordered, delayed, deduplication, shovel, tenants, ring
#     failover      the pause when a queue's leader is killed, beside RabbitMQ or BASELINE
#     restart       the pause when a node with 1,000 quorum queues stops in order, beside RabbitMQ or BASELINE
#     soak          three nodes under churn; fails unless their memory, descriptors, threads and disk level off
#
#   RABBITMQ_HOME      the directory that holds RabbitMQ's sbin and plugins; its Erlang must be first in PATH
#   JUMPMQ             the launcher to measure (default: this checkout's)
#   BASELINE           another launcher for the parts beside RabbitMQ, whose comparison is printed, not published;
#                      for failover and restart, it replaces RabbitMQ
#   ROUNDS             default 5
#   WARM_UP            the seconds of a broker's first load (default 60)
#   DURATION           the measured seconds of a load (default 3); smaller values also shorten warm-ups and counts
#   BACKLOG            the messages in the backlog of single, and the smallest of costly (default 100000)
#   RING_QUEUES        the ring's queues in job and spread; a multiple of the 12 workers (default 36)
#   QUORUM_QUEUES      the sizes of queues, or none if empty (default "1000 10000")
#   CLASSIC_QUEUES     likewise (default 50000)
#   IDLE               the seconds for which those queues stay idle (default 30)
#   CONNECTIONS        the sizes of connections (default "1000 10000"); they stay idle for DURATION
#   LISTED_QUEUES      the sizes of interfaces (default "600 6000")
#   SETUPS             the brokers that interfaces starts (default "single cluster elastic")
#   BROKERS            the brokers of those parts, except failover and restart (default "RabbitMQ JumpMQ")
#   LIMIT              the seconds that one step of costly, queues or connections may take (default 120)
#   MINUTES            the length of soak (default 60)
#   BASE               the first port to use (default 27200)
#   OUTPUT             the directory for the page and results/ (default: stats-tests); choose another for a trial
#   PERF_TEST_LIB      a directory with the jars of PerfTest (default: Maven fetches them)
#   REPLICA_DIRECTORY  an empty directory on another disk, for replica
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
export JUMPMQ=${JUMPMQ:-$root/jumpmq} OUTPUT=${OUTPUT:-$root/stats-tests}

usage() {
    sed -n 's/^#   //p' "$0" >&2
    exit 2
}

# Prints only the table of results, without Maven's colour codes.
jmh() {
    (cd "$root" && mvn -B -q -Pbench -pl stats-tests -am test -DskipTests -Djmh.arguments="$1") |
        sed 's/\x1b\[0m//g' | grep -E '^[A-Za-z]*Benchmark|ERROR' | grep -vE ':gc\.(count|time|alloc\.rate )'
}

# script PART: runs a part that has its own script, with the arguments of its published figures.
script() {
    case $1 in
        elastic)
            "$here/elastic.sh" rate movement stall
            BACKLOG=2000000 "$here/elastic.sh" reassign
            ;;
        replica) "$here/catch-up.sh" 10 ${REPLICA_DIRECTORY:+"$REPLICA_DIRECTORY"} ;;
        routers) for figure in memory cpu spread; do "$here/routers.sh" $figure; done ;;
        ordered) for nodes in 1 3; do NODES=$nodes "$here/ordered.sh"; done ;;
        delayed) "$here/delayed.sh" 5000000 170 ;;
        deduplication) "$here/deduplication.sh" ;;
        shovel) "$here/shovel.sh" ;;
        tenants) for figure in cpu memory failover change; do "$here/tenants.sh" $figure; done ;;
        failover | restart) driver -XX:TieredStopAtLevel=1 io.jumpmq.bench.suite.LeaderChanges "$1" ;;
        soak)
            JUMPMQ_JAVA_OPTS="-XX:NativeMemoryTracking=summary ${JUMPMQ_JAVA_OPTS:-}" \
                driver -XX:TieredStopAtLevel=1 io.jumpmq.bench.soak.Soak
            ;;
        ring)
            jmh "RouteBenchmark.(route|bucket) -f 1 -wi 2 -prof gc"
            jmh "RouteBenchmark.guavaBucket -f 1 -wi 2 -p algorithm=jump"
            jmh "BindBenchmark -prof gc"
            ;;
    esac
}

# driver [JAVA_OPTION...] CLASS [PART...]: compiles the Java driver, and runs one of its programs.
driver() {
    local libraries=${PERF_TEST_LIB:-$root/stats-tests/target/perf-test}
    if [ ! -d "$libraries" ]; then
        mvn -B -q -f "$here/perf-test.xml" org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies \
            -DincludeScope=runtime -DoutputDirectory="$libraries"
    fi
    SCRATCH=$(mktemp -d)
    export SCRATCH
    trap 'rm -rf "$SCRATCH"' EXIT
    # The pattern leaves out package-info.java, whose annotations PerfTest does not bring.
    javac -J-XX:TieredStopAtLevel=1 -proc:none -encoding UTF-8 -cp "$libraries/*" -d "$SCRATCH/classes" \
        "$here"/java/io/jumpmq/bench/{report,suite,soak}/[[:upper:]]*.java
    if [ $# -gt 1 ]; then
        # A launcher builds its jar and its class archives at first use.
        for launcher in "$JUMPMQ" ${BASELINE:+"$BASELINE"}; do "$launcher" --version >/dev/null; done
    fi
    ulimit -n "$(ulimit -Hn)"
    # With a trap, the shell waits until an interrupted suite has written the page.
    trap : INT TERM
    ROUNDS=${ROUNDS:-5} WARM_UP=${WARM_UP:-60} DURATION=${DURATION:-3} BACKLOG=${BACKLOG:-100000} \
        QUORUM_QUEUES=${QUORUM_QUEUES-1000 10000} CLASSIC_QUEUES=${CLASSIC_QUEUES-50000} IDLE=${IDLE:-30} \
        CONNECTIONS=${CONNECTIONS:-1000 10000} BROKERS=${BROKERS:-RabbitMQ JumpMQ} LIMIT=${LIMIT:-120} \
        LISTED_QUEUES=${LISTED_QUEUES:-600 6000} SETUPS=${SETUPS:-single cluster elastic} \
        RING_QUEUES=${RING_QUEUES:-36} MINUTES=${MINUTES:-60} BASE=${BASE:-27200} \
        java -Xms512m -Xmx2g -XX:+UseParallelGC -Dfile.encoding=UTF-8 -Dstdout.encoding=UTF-8 \
        -Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider -Dslf4j.internal.verbosity=WARN \
        -cp "$SCRATCH/classes:$libraries/*" "$@"
}

[ $# -gt 0 ] || usage
measured=()
scripted=()
for part; do
    case $part in
        job | spread | single | tls | quorum | backlog | cold | costly | scale | queues | connections) measured+=("$part") ;;
        interfaces | large | verify | links) measured+=("$part") ;;
        elastic | replica | routers | ordered | delayed | deduplication | shovel | tenants | ring | failover | restart | soak) scripted+=("$part") ;;
        render) ;;
        *) usage ;;
    esac
done

mkdir -p "$OUTPUT/results"
[ -f "$OUTPUT/BENCHMARKS.md" ] || cp "$root/stats-tests/BENCHMARKS.md" "$OUTPUT"
[ ${#scripted[@]} -eq $# ] || driver io.jumpmq.bench.suite.Benchmarks "${measured[@]}"
for part in "${scripted[@]}"; do
    script "$part" | tee "$OUTPUT/results/$part.txt"
done
