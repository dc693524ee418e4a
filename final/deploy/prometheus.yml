# The rules of alerts.yml need the job etcd, with all members of one cluster.
global:
  scrape_interval: 5s
  evaluation_interval: 5s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: etcd
    static_configs:
      - targets: ["etcd1:2381", "etcd2:2381", "etcd3:2381"]
