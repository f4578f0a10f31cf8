# Runs the gate for each change, and all stages each week and on request. The top of .ci/run describes the stages.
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
    name: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 'all' || 'gate' }}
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
      STAGES: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 'all' || '' }}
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

      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none

      # Maven takes root's home directory from /etc/passwd, and not from the runner's HOME.
      - uses: actions/cache@v4
        with:
          path: /root/.m2/repository
          key: maven-${{ hashFiles('**/pom.xml') }}
          restore-keys: maven-

      # This limit is below the job's, so that a run that hangs still keeps its reports.
      - name: Run the stages
        timeout-minutes: ${{ env.STAGES == 'all' && 300 || 90 }}
        run: .ci/run ${STAGES:+"$STAGES"}

      - name: Keep JumpMQ's own jars out of the cache
        run: rm -rf /root/.m2/repository/io/jumpmq

      - name: Keep the logs and the test reports
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: reports-${{ github.run_attempt }}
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
        uses: actions/upload-artifact@v4
        with:
          name: jumpmq-${{ github.ref_name }}
          path: target/release
          if-no-files-found: error
          overwrite: true
