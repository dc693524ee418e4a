#!/usr/bin/env bash
# Gradescope runs this once, as root, to build the image. It is written for the default image, Ubuntu 22.04.
# Go comes from go.dev, unless the image has one in /usr/local/go. All modules are in vendor/.
set -euo pipefail
export PATH=/usr/local/go/bin:$PATH HOME=/root CGO_ENABLED=0 DEBIAN_FRONTEND=noninteractive

cd /autograder/source
apt-get update
apt-get install -y --no-install-recommends bubblewrap ca-certificates curl
if [ ! -x /usr/local/go/bin/go ]; then
    curl -fsSL "https://go.dev/dl/{{or .Go "go$(sed -n 's/^go //p' go.mod)"}}.linux-$(dpkg --print-architecture).tar.gz" | tar -xz -C /usr/local
fi
go version

go build -o /usr/local/bin/labs ./labs/own
{{- if .IsStage}}
# Students may write their node in any language of labs/own/languages.json.
apt-get install -y --no-install-recommends python3 openjdk-17-jdk-headless rustc g++ libatomic1
# Ubuntu 22.04 has only Node.js 12. The one from nodejs.org needs libatomic1.
node=node-v26.15.1-linux-$(dpkg --print-architecture | sed s/amd64/x64/)
curl -fsSL "https://nodejs.org/dist/v26.15.1/$node.tar.gz" | tar -xz -C /usr/local --strip-components=1 --no-same-owner "$node/bin/node"
# A Go node that imports one of the chapters is built from the module cache, and not from vendor/.
go mod download
{{- else}}
# Grading the reference fills Go's cache, so that only a student's files remain to be compiled.
labs grade -lab {{.Lab}}
{{- end}}
