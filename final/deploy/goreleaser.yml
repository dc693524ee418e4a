# The archives of a release, in dist/. In the top folder of a clone, with GoReleaser 2.11 or later:
#
#   goreleaser release --config final/deploy/goreleaser.yml --clean --snapshot
#
# Without --snapshot the version is the tag of the commit. GoReleaser publishes nothing in either case;
# .github/workflows/release.yml attaches the archives to a draft release.
version: 2
project_name: insideetcd
env: [CGO_ENABLED=0]

builds:
  - &program
    id: etcd
    binary: etcd
    main: ./final/cmd/etcd
    targets: [linux_amd64, linux_arm64, darwin_amd64, darwin_arm64, windows_amd64]
    flags: [-trimpath, -buildvcs=true] # records the commit that "etcd --version" prints, whatever GOFLAGS says
    ldflags: [-s]
    mod_timestamp: "{{ .CommitTimestamp }}"
  - <<: *program
    id: etcdctl
    binary: etcdctl
    main: ./final/cmd/etcdctl

archives:
  - wrap_in_directory: true
    files:
      - {src: final/deploy/*.md, dst: deploy}
      - {src: final/deploy/*.yml, dst: deploy}
      - {src: final/deploy/*.json, dst: deploy}
      - {src: final/deploy/*.service, dst: deploy}
      - {src: final/deploy/Dockerfile, dst: deploy/Dockerfile}
      - NOTICE
      # The licenses of Go and of all modules in go.mod, which include those that the programs link.
      - {src: .cache/go-license/LICENSE, dst: licenses/go/LICENSE}
      - {src: ".cache/vendor/**/{LICENSE,NOTICE,PATENTS,COPYING}*", dst: licenses}
    format_overrides: [{goos: windows, formats: [zip]}]

# With vendor/, the source builds without a network. It is made elsewhere, because the go command would
# go on using it in this clone.
before:
  hooks:
    - go mod vendor -o .cache/vendor
    - sh -c 'mkdir -p .cache/go-license && cat "$(go env GOROOT)/LICENSE" >.cache/go-license/LICENSE'
source:
  enabled: true
  name_template: "{{ .ProjectName }}_{{ .Version }}_source"
  prefix_template: "{{ .ProjectName }}_{{ .Version }}/"
  files: [{src: .cache/vendor, dst: vendor}]

release: {disable: true}
changelog: {disable: true}
