# Make sure that no old member is running.
for m in m1 m2 m3; do
  . ./$m.env
  systemctl disable --now $UNIT
done

# The backup is the only copy. Raise its revision above any that a client has seen, and mark
# it as compacted, so that every watch fails and its client starts over.
SNAPSHOT=backups/last-night.db
cp $SNAPSHOT rebuild.db && etcdutl snapshot status rebuild.db -w table
OLD=$(etcdutl snapshot status rebuild.db -w fields | sed -n 's/^"Revision" : //p')
echo $(($(date +%s) * 1000000 - OLD)) >rebuild.bump

# Restore the same file for every member. Where the disk is empty, mv finds nothing to move.
for m in m1 m2 m3; do
  . ./$m.env
  systemctl disable --now $UNIT && mv $DATA/member $NAME-$(date +%Y%m%d-%H%M%S)-old || true
  rm -rf $DATA/new
  etcdutl snapshot restore rebuild.db --data-dir $DATA/new --name $NAME --initial-advertise-peer-urls $PEER \
    --initial-cluster $CLUSTER --initial-cluster-token $(cat rebuild.db rebuild.bump | cksum | tr -d ' ') \
    --bump-revision "$(cat rebuild.bump)" --mark-compacted &&
    mv $DATA/new/member $DATA && rmdir $DATA/new && ls $DATA/member
done
for m in m1 m2 m3; do
  . ./$m.env
  ls $DATA/member/wal && systemctl enable --now --no-block $UNIT
done
