# shellcheck shell=bash
# The stages of .ci/run, whose first lines describe them. Each runs in a subshell, in the copy of the tree.
: "${checkout:?}" "${scratch:?}" "${gate_stages:?}"
# shellcheck source=tools.bash
source .ci/tools.bash

previous_release=bc033be53 # 1.1.0
refused_release=5f4d9a61c # 1.0.0
packages=$scratch/packages # .ci/test-packages deletes this directory.
maven=(mvn --batch-mode --no-transfer-progress)
clients=(-Dclients.required=true "-Dclients.node.modules=$tools/clients/node_modules" "-Drabbitmq.home=$rabbitmq/lib/rabbitmq")
export MAVEN_OPTS=${MAVEN_OPTS:--XX:+UseSerialGC -XX:+UseTransparentHugePages}

# For the nodes that scripts start. They live for a minute, so the second JIT compiler would cost more than it gains.
node_options='-XX:TieredStopAtLevel=1 -ea:io.jumpmq...'
node_options+=' -Dio.netty.leakDetection.level=simple -Dio.netty.leakDetection.samplingInterval=16' # As in BufferLeaks.

# copy_tree DIRECTORY: copies the sources, without anything that a build has made.
copy_tree() {
    mkdir -p "$1"
    git archive HEAD | tar --extract --directory="$1"
}

# run_all_tests COMMAND...: runs a Maven command in which a failed test stops nothing, and fails at its end.
run_all_tests() {
    local output
    output=$(mktemp --tmpdir="$scratch")
    "$@" --fail-at-end -Dmaven.test.failure.ignore "${clients[@]}" 2>&1 | tee "$output"
    ! grep --quiet --text '^\[ERROR\]' "$output" || fail "a test has failed, although Maven ends with BUILD SUCCESS"
}

stage_lint() {
    install_debian shellcheck
    install_promtool
    install_conda "$tools/actionlint" actionlint actionlint=1.7.12
    install_npm "$tools/eslint" eslint@10.17.0 @eslint/js@10.0.1 globals@17.15.1
    local file jobs shell=() javascript=()
    while IFS= read -r file; do
        case $file in
        *.js | *.mjs | *.cjs) javascript+=("$file") ;;
        *.sh | *.bash) shell+=("$file") ;;
        *) if head -n 1 "$file" | grep -aqE '^#!.*[/ ](ba|da)?sh( |$)'; then shell+=("$file"); fi ;;
        esac
    done < <(find . \( -name .git -o -name target -o -name node_modules \) -prune -o -type f -printf '%P\n' |
        grep -vxFf .ci/lint-exempt.txt | sort)
    echo "shellcheck: ${shell[*]}"
    shellcheck --external-sources --source-path=SCRIPTDIR "${shell[@]}"
    echo "ESLint: ${javascript[*]}"
    NODE_PATH=$tools/eslint/node_modules "$tools/eslint/node_modules/.bin/eslint" \
        --config .ci/eslint.config.cjs --max-warnings 0 "${javascript[@]}"
    "$tools/actionlint/bin/actionlint" .github/workflows/*.yml
    jobs=$(printf '"%s", ' "${gate_stages[@]}")
    grep -qF "[${jobs%, }]" .github/workflows/ci.yml || fail "ci.yml must list the gate's stages as [${jobs%, }]"
    "$tools/prometheus/usr/bin/promtool" test rules broker-plugin/src/test/prometheus/jumpmq-alerts-test.yml
    # At a low priority, because tests run meanwhile. This also compiles the benchmarks, and lists them.
    # "verify" compiles with the oldest JDK, and this with the newest, whose compiler has more warnings.
    with_newest_jdk nice "${maven[@]}" -Plint,bench spotless:check test -DskipTests -Dmaven.test.skip=false -Djmh.arguments=-l
}

stage_verify() {
    run_all_tests "${maven[@]}" verify
}

# The jar, the tarball and the test classes, for the stages that use what "verify" has built.
build_without_tests() {
    "${maven[@]}" package -pl broker-plugin -am -Dtest=None -Dsurefire.failIfNoSpecifiedTests=false
}

# verify_profile PROFILE [OPTION...]
verify_profile() (
    # A node runs out of space on this file system.
    disk=$(mktemp -d)
    trap 'umount --lazy --quiet "$disk" || true; rmdir "$disk"' EXIT
    mount -t tmpfs -o size=40m tmpfs "$disk" || fail "cannot mount a tmpfs for the full-disk test; run this stage as root"
    run_all_tests "${maven[@]}" verify "-P$1" "${@:2}" -Dpackages.skip -Dcluster.disk="$disk" \
        -Dcrash.rounds=8 -Ddamage.rounds=20 -Ddamage.bases=2 -Dhomes.kills=2 -Dcluster.kills=2
)

stage_slow() {
    verify_profile slow
}

stage_timed() {
    verify_profile timed -pl broker-plugin -am
}

stage_sweeps() {
    verify_profile sweeps
}

stage_long() {
    verify_profile long -Dincluded.tests=long -Dexcluded.tests=timed -Dslow.skip=true
}

stage_timed-long() {
    verify_profile timed -pl broker-plugin -am '-Dincluded.tests=timed & (sweep | long)' -Dexcluded.tests= -Dcluster.skip=true
}

# Each story has a test with the tag "story", which takes any seeds.
stage_seeds() {
    local count=${SEEDS:-100} first=${FIRST_SEED:-$((1000000 + SRANDOM % 1000000000))} story known stories
    [[ $count =~ ^[1-9][0-9]{0,5}$ ]] || fail "SEEDS must be a number from 1 to 999999, but is '$count'"
    [[ $first =~ ^(0|[1-9][0-9]{0,17})$ ]] || fail "FIRST_SEED must be a number of up to 18 digits, but is '$first'"
    mapfile -t known < <(git grep -lF '@Tag("story")' -- '*Test.java' | xargs basename --suffix=.java)
    read -ra stories <<<"${STORIES:-${known[*]}}"
    for story in "${stories[@]}"; do
        contains "$story" "${known[@]}" || fail "unknown story '$story'; choose from: ${known[*]}"
    done
    local seeds="Seeds $first to $((first + count - 1)). To repeat them: FIRST_SEED=$first SEEDS=$count"
    seeds+="${STORIES:+ STORIES=${STORIES@Q}} .ci/run seeds"
    echo "$seeds"
    # shellcheck disable=SC2064 # The variable is local. The line also ends the output, which a failed run repeats.
    trap "echo ${seeds@Q}" EXIT
    run_all_tests "${maven[@]}" test -Plong -pl broker-plugin -am -Dsurefire.failIfNoSpecifiedTests=false \
        "-Dtest=$(IFS=, && echo "${stories[*]}")" -Dincluded.tests=story -Dtest.timeout=24h "-Dseed=$first" "-Dseeds=$count"
}

stage_races() {
    "${maven[@]}" -Praces -pl stats-tests -am test -DskipTests
}

stage_budgets() {
    "${maven[@]}" test -pl broker-plugin -am -Dtest=MessageBudgets -Dsurefire.failIfNoSpecifiedTests=false \
        "-Dbudgets.update=${BUDGETS_UPDATE:-false}"
    [ "${BUDGETS_UPDATE:-}" != true ] || cp --parents broker-plugin/src/test/resources/budgets.properties "$checkout"
}

# In a copy of the sources, so that this JDK compiles them itself.
stage_jdk() {
    copy_tree "$scratch/jdk"
    cd "$scratch/jdk" || return
    run_all_tests with_newest_jdk "${maven[@]}" verify
}

stage_tarball() {
    .ci/test-debian-pages broker-plugin/target/jumpmq_*_all.deb
    timeout --verbose 5m unshare --net --pid --mount-proc --kill-child .ci/test-tarball broker-plugin/target/jumpmq-*.tar.gz
}

stage_rabbitmq() {
    test_with_rabbitmq MigrationFromRabbitMq,ShovelsWithRabbitMq
}

stage_conformance() {
    local tests='io.jumpmq.conformance.*Test,io.jumpmq.session.amqp091.ConversationTest'
    tests+=',ManagementApi*Test,DefinitionsTest,FieldsTest,PrometheusTest#familiesAreThoseOfRabbitMq,RabbitMqAdminIT'
    tests+=',ToolRequestsTest'
    tests+=',!BackPressureTest,!BlockingClientTest,!LastWordsTest,!SendTimeoutTest' # These start a JumpMQ of their own.
    test_with_rabbitmq "$tests"
}

# test_with_rabbitmq TESTS
test_with_rabbitmq() {
    # The slow stage uses target/ meanwhile, so this Maven builds nothing. "compile" only lets the modules find each other.
    # test.fork selects a range of ports that the slow tests do not use.
    .ci/with-rabbitmq "$rabbitmq" "${maven[@]}" compile surefire:test -pl broker-plugin -am "${clients[@]}" \
        -Dmaven.main.skip -Dmaven.resources.skip -DtempDir=surefire-rabbitmq -Dtest.fork=9 \
        -Dtest="$1" -Dsurefire.failIfNoSpecifiedTests=false -Dsurefire.reportNameSuffix=rabbitmq -DforkCount=1
}

stage_chart() {
    timeout --verbose 15m .ci/test-chart "$tools/kubernetes/bin" broker-plugin/target/jumpmq.jar
}

# Builds in a copy of the sources and their classes, and at a low priority, so that it takes only idle time from the tests.
build_packages() {
    copy_tree "$packages/checkout"
    cp --archive --parents {exchange-core,broker-plugin}/target/classes "$packages/checkout"
    nice timeout --verbose 35m .ci/test-packages "$packages" "$tools/debian" build
}

stage_packages() {
    timeout --verbose 25m .ci/test-packages "$packages" "$tools/debian"
}

# The time limits only end a hang.
stage_examples() {
    export JUMPMQ_JAVA_OPTS=$node_options
    .ci/check-logs timeout --verbose 5m unshare --net --pid --mount-proc --kill-child \
        .ci/test-recipe broker-plugin/target/jumpmq-*.tar.gz
    .ci/check-logs timeout --verbose 10m docs/examples/cluster.sh
    .ci/check-logs timeout --verbose 15m docs/examples/day.sh
    PROMETHEUS=$tools/prometheus/usr/bin/prometheus .ci/check-logs timeout --verbose 10m docs/examples/routers.sh
}

# Builds the workers in a copy, below their npm packages. The launcher builds the jar unless that is up to date.
stage_frameworks() {
    local workers=$tools/frameworks/workers
    rm -rf "$workers"
    cp --recursive broker-plugin/src/test/frameworks "$workers"
    (cd "$workers" && GO111MODULE=off GOPATH=/usr/share/gocode go build go_worker.go)
    "${maven[@]}" --quiet --file "$workers/spring" compile dependency:copy-dependencies
    "${maven[@]}" --quiet --file "$workers/quarkus" compile quarkus:build
    # shellcheck disable=SC2086 # The names are words.
    JUMPMQ_JAVA_OPTS=$node_options PATH=$aio_pika/bin:$PATH \
        .ci/check-logs timeout --verbose 30m /usr/bin/python3 "$workers/driver.py" ./jumpmq ${FRAMEWORKS:-}
}

# test_with_release TEST PROPERTY LAUNCHER
test_with_release() {
    "${maven[@]}" verify -pl broker-plugin -am -Dpackages.skip -Dtest=None -Dsurefire.failIfNoSpecifiedTests=false \
        "-Dit.test=$1" -Dfailsafe.failIfNoSpecifiedTests=false "-D$2=$(cd "$checkout" && realpath "$3")"
}

# build_release COMMIT builds it in $tools/releases/COMMIT, unless an earlier run has.
build_release() {
    local release=$tools/releases/$1
    [ ! -e "$release/built" ] || return 0
    git -C "$checkout" cat-file -e "$1^{commit}" ||
        fail "the git history lacks commit $1; run 'git fetch --unshallow', or set UPGRADE_FROM"
    rm -rf "$release"
    mkdir -p "$release"
    git -C "$checkout" archive "$1" | tar --extract --directory="$release"
    (cd "$release" && "${maven[@]}" --quiet package -pl broker-plugin -am -Dmaven.test.skip -Dpackages.skip)
    touch "$release/built"
}

stage_upgrade() {
    if [ -n "${UPGRADE_FROM:-}" ]; then
        test_with_release RollingUpgradeIT upgrade.from "$UPGRADE_FROM"
        return
    fi
    build_release "$previous_release"
    test_with_release RollingUpgradeIT upgrade.from "$tools/releases/$previous_release/jumpmq"
    build_release "$refused_release"
    test_with_release OtherReleaseDrillsIT upgrade.older "$tools/releases/$refused_release/jumpmq"
}

stage_uniformity() {
    local copy=$scratch/uniformity hash=exchange-core/src/main/java/io/jumpmq/ring/hash/JumpHash.java
    copy_tree "$copy"
    sed --in-place 's/long state = hash;/long state = hash \& 0xffff;/' "$copy/$hash"
    ! cmp --silent "$hash" "$copy/$hash" || fail "the stage no longer knows how to break $hash"
    ! "$copy/stats-tests/chi-squared/run" | tee "$copy/output" || fail "the chi-squared suite passes with a biased hash"
    grep --quiet '^every algorithm spreads .* FAIL$' "$copy/output"
    rm -rf "$copy" # Otherwise the run would count the expected failures in the copy's reports.
}

stage_release() {
    timeout --verbose 35m .ci/make-debian "$tools/debian"
    timeout --verbose 30m .ci/test-release "$tools/debian/base.tar" "$tools/kubernetes/bin/helm"
}

stage_mutations() {
    local subject goals=()
    for subject in ${SUBJECTS:-transfers retries dispatch lines limits replication disk compaction repair watchdog}; do
        goals+=("org.pitest:pitest-maven:mutationCoverage@$subject")
    done
    "${maven[@]}" -Ppit -pl broker-plugin -am test-compile "${goals[@]}"
    .ci/check-mutations broker-plugin/target/pit-reports/*/mutations.csv
}
