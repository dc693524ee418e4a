# The fast checks of each pull request. nightly.yml runs everything else.
name: ci
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: 1.27.x
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: go test ./...

  debian:
    strategy:
      fail-fast: false
      matrix:
        step: [races, comparisons]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    container: golang:1.27-bookworm # the same as in nightly.yml
    steps:
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$PWD"
      - run: bash .ci/run ${{ matrix.step }}

  lint:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: 1.27.x
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: bash .ci/run quick
      - run: bash .ci/run lint prettier typescript
