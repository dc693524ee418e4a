# `bash .ci/run lint` runs these checks, and so does every pull request.
version: "2"

run:
  build-tags: [deploy]

linters:
  default: standard # errcheck, govet, ineffassign, staticcheck and unused
  enable:
    - copyloopvar
    - durationcheck
    - nolintlint
    - unconvert
  settings:
    staticcheck:
      # ST1005 wants error messages to begin in lower case. Some of ours begin with a name such as S1,
      # and some must match etcd's. The QF checks are an editor's suggestions, not mistakes.
      checks: [all, -ST1000, -ST1003, -ST1005, -ST1016, -ST1020, -ST1021, -ST1022, -QF*]
  exclusions:
    presets: [std-error-handling] # Close, Flush, Print and Remove

formatters:
  enable: [gofmt]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
