# The grader with its sandbox. REFERENCE.md has the commands that build and run it.
# BASE is a Debian with Go in /usr/local/go, and NODE is an image with Node.js in /usr/local/bin.
ARG BASE=docker.io/library/golang:1.27-bookworm
ARG NODE=docker.io/library/node:26-bookworm-slim
FROM $NODE AS nodejs
FROM $BASE
# Debian's own Node.js is too old. This one needs libatomic1.
COPY --from=nodejs /usr/local/bin/node /usr/local/bin/node
ENV PATH=/usr/local/go/bin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin CGO_ENABLED=0
WORKDIR /insideetcd
COPY . .
RUN apt-get update && apt-get install -y --no-install-recommends bubblewrap python3 libatomic1 default-jdk-headless rustc g++ && \
    rm -rf /var/lib/apt/lists/* && \
    go mod download && go build -buildvcs=false -o /usr/local/bin/labs ./labs/own
ENTRYPOINT ["labs"]
