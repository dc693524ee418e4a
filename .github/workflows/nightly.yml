name: nightly
on:
  schedule:
    - cron: "17 19 * * *" # UTC, which is the night in China
  workflow_dispatch:
permissions:
  contents: read
jobs:
  everything:
    runs-on: ubuntu-latest
    timeout-minutes: 270
    container:
      image: golang:1.27-bookworm # Debian 12 has the etcd 3.4 that the tests compare with
      options: --privileged # for the grader's sandbox, and for tests in network namespaces
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: git config --global --add safe.directory "$PWD"
      - name: Allow the user namespaces of the grader's sandbox, which Ubuntu's AppArmor restricts
        run: |
          switch=/proc/sys/kernel/apparmor_restrict_unprivileged_userns
          if [ -e $switch ]; then echo 0 >$switch; fi
      - run: bash .ci/run
      - run: bash .ci/run long
        if: ${{ !cancelled() }}

  deploy:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: golang:1.27-bookworm
      options: --privileged # for the simulated hosts, and for podman
    steps:
      - uses: actions/checkout@v7
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: git config --global --add safe.directory "$PWD"
      - run: bash .ci/run deploy

  vulnerabilities:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: stable
          check-latest: true
      - run: go run golang.org/x/vuln/cmd/govulncheck@latest ./...
