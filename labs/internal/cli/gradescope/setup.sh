#!/usr/bin/env bash
# Gradescope runs this once, as root, to build the image. Choose a base image with Ubuntu 24.04 or Debian 12.
# Go comes from go.dev, unless the image has one in /usr/local/go. All modules are in vendor/.
set -euo pipefail
export PATH=/usr/local/go/bin:$PATH HOME=/root CGO_ENABLED=0 DEBIAN_FRONTEND=noninteractive

apt-get update
apt-get install -y --no-install-recommends bubblewrap
if [ ! -x /usr/local/go/bin/go ]; then
    apt-get install -y --no-install-recommends ca-certificates curl
    curl -fsSL "https://go.dev/dl/{{.Go}}.linux-$(dpkg --print-architecture).tar.gz" | tar -xz -C /usr/local
fi
go version

cd /autograder/source
go build -o /usr/local/bin/labs ./labs/own
{{- if .IsStage}}
# Students may write their node in any language of labs/own/languages.json.
apt-get install -y --no-install-recommends python3 nodejs openjdk-17-jdk-headless rustc g++
# A Go node that imports one of the chapters is built from the module cache, and not from vendor/.
go mod download
{{- else}}
# Grading the reference fills Go's cache, so that only a student's files remain to be compiled.
labs grade -lab {{.Lab}}
{{- end}}
