# `bash .ci/run lint` runs these checks, and so does every pull request.
version: "2"

run:
  build-tags: [deploy]

linters:
  default: standard # errcheck, govet, ineffassign, staticcheck and unused
  enable:
    - copyloopvar
    - lll
    - misspell
    - nolintlint
    - revive
  settings:
    lll:
      line-length: 120
      tab-width: 4
    misspell:
      locale: US
    revive:
      rules:
        - name: exported
          arguments: [disable-stuttering-check] # names such as LeaseItem are etcd's
        - name: package-comments
    staticcheck:
      # ST1005 wants error messages to begin in lower case. Some of ours begin with a name such as S1,
      # and some must match etcd's. The QF checks are an editor's suggestions, not mistakes.
      checks: [all, -ST1000, -ST1003, -ST1005, -ST1016, -ST1020, -ST1021, -ST1022, -QF*]
    errcheck:
      exclude-functions:
        - (*insideetcd/final/test/storm.client).ask # the storm's history records the error
        - (*insideetcd/final/test/storm.client).do
  exclusions:
    presets: [std-error-handling] # Close, Flush, Print and Remove
    rules:
      # Examples leave out error handling, and misbehaving clients expect their calls to fail.
      - path: (_test|/stalled_clients)\.go$
        linters: [errcheck]
      # Tests have wide tables.
      - path: _test\.go$
        linters: [lll]
      # A long message stays in one piece, so that people can search for it.
      - source: '"[^"]{50,}"|`[^`]{50,}`'
        linters: [lll]
      # These strings have to match etcd's.
      - source: 'request cancelled|save_marshalling'
        linters: [misspell]

formatters:
  enable: [gofmt]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
