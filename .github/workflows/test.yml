name: test

on:
  push:
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  lint:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: '24'
          cache: npm
      - run: npm ci
      - run: npm run lint
      - run: npm run typecheck

  versions:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        node: ['20.19', '22', '24', '26']
    name: Node.js ${{ matrix.node }}
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # A loader test builds an earlier release.
      - uses: actions/setup-node@v6
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: .ci/run loaders

  slow:
    runs-on: ubuntu-latest
    timeout-minutes: 40
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    name: Slow tests ${{ matrix.shard }}/4
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # The upgrade tests build earlier releases.
      - name: Rotate the Node.js version with each run
        id: node
        run: |
          versions=(20.19 22 24 26)
          echo "version=${versions[(GITHUB_RUN_NUMBER + ${{ matrix.shard }}) % 4]}" >>"$GITHUB_OUTPUT"
      - uses: actions/setup-node@v6
        with:
          node-version: ${{ steps.node.outputs.version }}
          cache: npm
      - run: .ci/run ${{ matrix.shard }}/4

  # .ci/run and some slow tests need Linux, so this job adds only the slow tests of file paths.
  macos:
    runs-on: macos-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: '24'
          cache: npm
      - run: npm cit
      - run: npm run jest -- invalid-paths package-files program-source redact-paths
