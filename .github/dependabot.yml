# The modules in final/test/interop are left out, because each of them tests one particular version of etcd.
version: 2
updates:
  - package-ecosystem: gomod
    directories: [/, /final/course/companion/browser]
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
