# Runs the gate for each change, with a job for each of its stages. Each week and on request, one job runs all stages, and
# another runs the stories with fresh seeds. The top of .ci/run describes the stages.
# For a tag, it runs the gate and then builds the release. It keeps the files with the run, and publishes nothing.
name: CI

on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:
  schedule:
    - cron: '17 2 * * 0'
  workflow_dispatch:

permissions:
  contents: read

# A new commit cancels the run of its pull request. Every other run has a group of its own.
concurrency:
  group: ci-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true

jobs:
  run:
    name: ${{ matrix.stage }}
    strategy:
      fail-fast: false
      matrix:
        # The stage "lint" compares the second list with the gate in .ci/run.
        stage: >-
          ${{ fromJSON((github.event_name == 'schedule' || github.event_name == 'workflow_dispatch')
          && '["all", "seeds"]'
          || '["lint", "verify", "slow", "rabbitmq", "tarball", "timed"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 330
    container:
      image: debian:12
      # The stages mount a tmpfs, and create namespaces and cgroups. The init process reaps the nodes that tests kill.
      options: --privileged --cgroupns=host --init --shm-size=2g
    defaults:
      run:
        shell: bash
    env:
      LANG: C.UTF-8
      STAGE: ${{ matrix.stage }}
    steps:
      # This comes first, because the checkout fetches no history without git. .ci/run installs its other tools.
      - name: Install git, the JDK and Maven
        run: |
          apt-get update -qq
          DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
            ca-certificates git maven openjdk-17-jdk-headless procps python3 xz-utils zstd
          git config --system --add safe.directory "$GITHUB_WORKSPACE"

      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The stage "upgrade" builds earlier releases.
          persist-credentials: false

      - uses: actions/setup-node@v5
        with:
          node-version: 22

      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none

      # Maven takes root's home directory from /etc/passwd, and not from the runner's HOME. Each stage has its own
      # key, because the stages download different artifacts, and only the first job to finish could save a shared one.
      - uses: actions/cache@v5
        with:
          path: /root/.m2/repository
          key: maven-${{ matrix.stage }}-${{ hashFiles('**/pom.xml') }}
          restore-keys: |
            maven-${{ matrix.stage }}-
            maven-

      # This limit is below the job's, so that a run that hangs still keeps its reports.
      - name: Run the stage
        timeout-minutes: ${{ (matrix.stage == 'all' || matrix.stage == 'seeds') && 300 || 90 }}
        run: .ci/run "$STAGE"

      - name: Keep JumpMQ's own jars out of the cache
        run: rm -rf /root/.m2/repository/io/jumpmq

      - name: Keep the logs and the test reports
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: reports-${{ matrix.stage }}-${{ github.run_attempt }}
          retention-days: 14
          path: |
            target/ci/logs
            target/ci/reports

  release:
    if: github.event_name == 'push' && github.ref_type == 'tag'
    needs: run
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container:
      image: debian:12
    defaults:
      run:
        shell: bash
    env:
      LANG: C.UTF-8
    steps:
      - name: Install git, the JDK and Maven
        run: |
          apt-get update -qq
          DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
            ca-certificates git maven openjdk-17-jdk-headless
          git config --system --add safe.directory "$GITHUB_WORKSPACE"

      - uses: actions/checkout@v5
        with:
          persist-credentials: false

      # Whoever repeats the build needs the versions of Maven and the JDK.
      - name: Build the release
        run: |
          mvn --batch-mode --version
          .ci/build-release target/release

      - name: Compare the tag with the version
        run: |
          if [ ! -e "target/release/jumpmq-${GITHUB_REF_NAME#v}.tar.gz" ]; then
            echo "The tag $GITHUB_REF_NAME does not name the version in pom.xml." >&2
            exit 1
          fi

      - name: Keep the release
        uses: actions/upload-artifact@v6
        with:
          name: jumpmq-${{ github.ref_name }}
          path: target/release
          if-no-files-found: error
          overwrite: true
