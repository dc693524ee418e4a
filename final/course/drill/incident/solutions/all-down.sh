# Restore the same backup for every member. Raise the revision above any that a client has
# seen, and mark it as compacted, so that every watch fails and its client starts over.
systemctl stop m1 m2 m3
restore() {
  mv $1.etcd $1.old
  etcdutl snapshot restore backups/last-night.db --name $1 --data-dir $1.etcd \
    --initial-advertise-peer-urls $2 --initial-cluster $CLUSTER --initial-cluster-token restored \
    --bump-revision 1000000 --mark-compacted
}
restore m1 $PEER1
restore m2 $PEER2
restore m3 $PEER3
systemctl start m1 m2 m3
