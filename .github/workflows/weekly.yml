# Tests against the latest upstream releases: Maelstrom, whose verdicts we must match, and XState.
name: weekly

on:
  schedule:
    - cron: '17 4 * * 1'
  workflow_dispatch:

permissions:
  contents: read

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
