version: 2
updates:
  # The nested modules import the root, so one pull request must update all three, including their indirect
  # dependencies. The official etcd modules stay as they are, because the tests need particular versions.
  - package-ecosystem: gomod
    directories: [/, /final/course/companion/browser, /final/test/interop]
    allow:
      - dependency-type: all
    ignore:
      - dependency-name: go.etcd.io/etcd/*
    schedule:
      interval: monthly
    groups:
      modules:
        patterns: ["*"]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
