# The first of three members. Install as /etc/etcd/etcd.yml. The keys are the flags of "etcd --help".

# These lines differ between the hosts.
name: etcd1
initial-advertise-peer-urls: https://10.0.0.1:2380
advertise-client-urls: https://10.0.0.1:2379

# These matter only while the data directory is empty. Leave the state at "existing": with "new", two
# members that lost their disks would start an empty cluster. README.md sets "new" for the first start only.
initial-cluster: etcd1=https://10.0.0.1:2380,etcd2=https://10.0.0.2:2380,etcd3=https://10.0.0.3:2380
initial-cluster-state: existing

data-dir: /var/lib/etcd
listen-peer-urls: https://0.0.0.0:2380
listen-client-urls: https://0.0.0.0:2379
# Only metrics and probes, without TLS: no keys can be read here.
listen-metrics-urls: http://0.0.0.0:2381

# Without compaction the history grows until the database is full.
auto-compaction-mode: periodic
auto-compaction-retention: 1h

# A member that was cut off does not force an election when it returns. This is the default only since etcd 3.5.
pre-vote: true

# The members compare their data whenever one starts, and every four hours. A check reads the whole database,
# so etcd's guide recommends hours. The interval is in nanoseconds because etcd does not accept "4h" in a file.
# etcd 3.4 and 3.5 read only the first two lines, and 3.7 reads only the last two. For 3.6, delete the first
# two, because it does not accept both.
experimental-initial-corrupt-check: true
experimental-corrupt-check-time: 14400000000000
feature-gates: InitialCorruptCheck=true
corrupt-check-time: 14400000000000

# member.crt has the address of this host, and is valid for servers and for clients: a member is both.
# Every certificate of this CA can read and write all keys, so the CA must sign for this cluster alone.
client-transport-security:
  cert-file: /etc/etcd/pki/member.crt
  key-file: /etc/etcd/pki/member.key
  trusted-ca-file: /etc/etcd/pki/ca.crt
  client-cert-auth: true
peer-transport-security:
  cert-file: /etc/etcd/pki/member.crt
  key-file: /etc/etcd/pki/member.key
  trusted-ca-file: /etc/etcd/pki/ca.crt
  client-cert-auth: true
