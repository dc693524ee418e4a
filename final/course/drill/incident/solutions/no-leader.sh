# The disks of m1 and m2 are empty, so the majority cannot return. Stop all three members.
# m1和m2的磁碟都空了，多數派不可能再恢復。停掉全部三個成員。
for m in m1 m2 m3; do
  . ./$m.env
  systemctl disable --now $UNIT
done

# Save the survivor's directory, and take a snapshot from a scratch member that runs on a copy.
# 保存倖存者的資料目錄，在副本上啟動臨時成員，再從它那裡取得快照。
. ./m3.env
COPY=$NAME-$(date +%Y%m%d-%H%M%S)
systemctl disable --now $UNIT && cp -Rp $DATA/member $COPY && echo $COPY
mkdir scratch && cp -R $COPY scratch/member
etcd --data-dir scratch --force-new-cluster --listen-peer-urls unix://scratch:0 \
  --listen-client-urls $SCRATCH --advertise-client-urls $SCRATCH >scratch.log 2>&1 &
echo $! >>scratch.pid
SNAPSHOT=opened-$(date +%H%M%S)-$(basename $COPY .db).db
mkdir scratch/opened && etcdctl --endpoints $SCRATCH --dial-timeout 30s --command-timeout 30s get any &&
  etcdctl --endpoints $SCRATCH --command-timeout 5m snapshot save $SNAPSHOT
kill -9 $(cat scratch.pid)
rm -rf scratch scratch.pid scratch:0

# That snapshot has today's orders, which the backup lacks, so rebuild the cluster from it.
# 這份快照裡有今天的訂單，備份裡沒有，所以用它重建叢集。
REBUILD=rebuild-$(date +%Y%m%d-%H%M%S)
cp ${SNAPSHOT:?} $REBUILD.db && etcdutl snapshot status $REBUILD.db -w table &&
  OLD=$(etcdutl snapshot status $REBUILD.db -w fields | sed -n 's/^"Revision" : //p') &&
  echo $(($(date +%s) * 10000 - OLD)) | tee $REBUILD.bump && echo REBUILD=$REBUILD

# Restore the same file for every member. Where the disk is empty, mv finds nothing to move.
# 每個成員都從同一個檔案恢復。磁碟是空的，mv就會報錯，可以忽略。
for m in m1 m2 m3; do
  . ./$m.env
  systemctl disable --now $UNIT && mv $DATA/member $NAME-$(date +%Y%m%d-%H%M%S)-old || true
  rm -rf ${DATA:?}/new &&
    etcdutl snapshot restore ${REBUILD:?}.db --data-dir $DATA/new --name $NAME --initial-advertise-peer-urls $PEER \
    --initial-cluster $CLUSTER --initial-cluster-token $(cat $REBUILD.db $REBUILD.bump | cksum | tr -d ' ') \
    --bump-revision "$(cat $REBUILD.bump)" --mark-compacted &&
    mv $DATA/new/member $DATA && rmdir $DATA/new && ls $DATA/member
done
for m in m1 m2 m3; do
  . ./$m.env
  ls $DATA/member/wal/*.wal && systemctl enable --now --no-block $UNIT
done
