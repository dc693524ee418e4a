# For a Prometheus that runs in the same Kubernetes cluster as kubernetes.yml. If you already have one,
# copy the job and the rule file into its configuration.
#
# The targets are listed by name, not discovered, so that a deleted pod counts as a member that is down
# instead of disappearing from the job.
global:
  scrape_interval: 5s
  evaluation_interval: 5s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: etcd
    static_configs:
      - targets: ["etcd-0.peers.etcd.svc:2381", "etcd-1.peers.etcd.svc:2381", "etcd-2.peers.etcd.svc:2381"]
