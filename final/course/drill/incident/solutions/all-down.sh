# Make sure that no old member is running.
# 先確保舊成員都已停止。
for m in m1 m2 m3; do
  . ./$m.env
  systemctl disable --now $UNIT
done

# The backup is the only copy. Raise its revision above any that a client has seen, and mark
# it as compacted, so that every watch fails and its client starts over.
# 資料只剩這份備份。把它的revision調到比客戶端見過的都大，並標記為已壓縮，
# 這樣所有watch都會報錯，客戶端就會重新讀取。
SNAPSHOT=backups/last-night.db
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
