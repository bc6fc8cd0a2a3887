# Runs the full-size suite, all slow files on each Node.js version, the default suite with each file
# isolated, and tests against the latest releases of Maelstrom and XState.
name: weekly

on:
  schedule:
    - cron: '17 4 * * 1'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  maelstrom:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: '24'
          cache: npm
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: '21'
      - run: sudo apt-get update && sudo apt-get install -y graphviz gnuplot-nox
      - run: curl -fsSL https://github.com/jepsen-io/maelstrom/releases/latest/download/maelstrom.tar.bz2 | tar -xj -C "$RUNNER_TEMP"
        shell: bash # Enables pipefail, so that the step fails if curl fails.
      - run: npm ci
      - run: MAELSTROM="$RUNNER_TEMP/maelstrom/maelstrom" npm run test:maelstrom

  xstate:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: '24'
          cache: npm
      - run: npm ci
      - run: npm run test:xstate -- 5

  # Finds a test that passes only because an earlier file left its modules or globals behind.
  isolated:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: '24'
          cache: npm
      - run: npm ci
      # Jest keeps every file's modules, and the model checker stops when the heap is nearly full.
      - run: npm run jest -- --runner=jest-runner --workerIdleMemoryLimit=1GB

  versions:
    runs-on: ubuntu-latest
    timeout-minutes: 75
    strategy:
      fail-fast: false
      matrix:
        node: ['20.19', '22', '24', '26']
    name: Node.js ${{ matrix.node }}
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # The upgrade tests build the last release.
      - uses: actions/setup-node@v6
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: .ci/run

  slow:
    runs-on: ubuntu-latest
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # The upgrade tests build earlier releases.
      - uses: actions/setup-node@v6
        with:
          node-version: '24'
          cache: npm
      # The runner includes a browser. The cluster, PostgreSQL, and alert tests are skipped without these packages.
      - run: sudo apt-get update && sudo apt-get install -y faketime nats-server pgbouncer postgresql prometheus
      - run: npm ci
      - run: .ci/build-releases "$RUNNER_TEMP/releases"
      - name: Choose a new seed, unless the run was started by hand
        if: github.event_name == 'schedule'
        run: printf '%s\n' "SEED=${GITHUB_RUN_NUMBER}000" "FIRST_SEED=${GITHUB_RUN_NUMBER}000" | tee -a "$GITHUB_ENV"
      - run: npm run test:slow
        env:
          RELEASES: ${{ runner.temp }}/releases
          CHROMIUM_BIN: /usr/bin/google-chrome
