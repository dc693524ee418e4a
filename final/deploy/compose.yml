# Three members on one machine, watched by Prometheus and Grafana. Build the image (see Dockerfile), then:
#
#   CLUSTER_STATE=new docker compose -f final/deploy/compose.yml up --wait etcd1 etcd2 etcd3
#   docker compose -f final/deploy/compose.yml up -d
#   docker compose -f final/deploy/compose.yml exec etcd1 etcdctl endpoint status --cluster -w table
#
# Run the first command only once, to create the cluster. The second restarts the members without that
# variable, so that two members that lose their volumes cannot start an empty cluster.
#
# There is no TLS and no password, so all ports are published on loopback only.
name: insideetcd

x-member: &member
  image: insideetcd
  pull_policy: never
  read_only: true
  restart: on-failure # not "always": a member that was removed from its cluster ends with status 0
  environment:
    ETCD_INITIAL_CLUSTER: etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
    ETCD_INITIAL_CLUSTER_STATE: ${CLUSTER_STATE:-existing}
    ETCD_DATA_DIR: /var/lib/etcd/data
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    ETCD_LISTEN_METRICS_URLS: http://0.0.0.0:2381
    ETCD_AUTO_COMPACTION_RETENTION: 1h
    ETCD_PRE_VOTE: "true"
    ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK: "true"
    ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME: 4h
  healthcheck:
    test: [CMD, etcdctl, endpoint, health] # not CMD-SHELL: the image has no shell
    interval: 10s

services:
  etcd1:
    <<: *member
    command: --name etcd1 --initial-advertise-peer-urls http://etcd1:2380 --advertise-client-urls http://etcd1:2379
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["etcd1:/var/lib/etcd"]
  etcd2:
    <<: *member
    command: --name etcd2 --initial-advertise-peer-urls http://etcd2:2380 --advertise-client-urls http://etcd2:2379
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["etcd2:/var/lib/etcd"]
  etcd3:
    <<: *member
    command: --name etcd3 --initial-advertise-peer-urls http://etcd3:2380 --advertise-client-urls http://etcd3:2379
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["etcd3:/var/lib/etcd"]
  prometheus:
    image: docker.io/prom/prometheus:v3.5.0
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./alerts.yml:/etc/prometheus/alerts.yml:ro
  grafana:
    image: docker.io/grafana/grafana:12.1.0
    ports: ["127.0.0.1:3000:3000"]
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/etcd.json
    volumes: ["./dashboard.json:/etc/grafana/dashboards/etcd.json:ro"]
    configs:
      - {source: datasource, target: /etc/grafana/provisioning/datasources/prometheus.yml}
      - {source: dashboards, target: /etc/grafana/provisioning/dashboards/etcd.yml}

volumes: {etcd1: {}, etcd2: {}, etcd3: {}}

# What Grafana reads at its start. "content" needs Compose 2.23.1 or later.
configs:
  datasource:
    content: |
      apiVersion: 1
      datasources: [{name: Prometheus, uid: prometheus, type: prometheus, access: proxy, url: "http://prometheus:9090", isDefault: true}]
  dashboards:
    content: |
      apiVersion: 1
      providers: [{name: etcd, type: file, options: {path: /etc/grafana/dashboards}}]
