# Stop the writes, save every copy, and compare the hashes and the keys.
# 停止寫入，保存每一份資料，再比較雜湊值和鍵。
systemctl stop shop
for m in m1 m2 m3; do
  . ./$m.env
  COPY=$NAME-$(date +%Y%m%d-%H%M%S).db
  etcdctl --endpoints $ME endpoint status && etcdctl --endpoints $ME --command-timeout 5m snapshot save $COPY
  URL=$ME FILE=$m.txt
  etcdctl --endpoints $URL get '' --prefix --consistency s -w fields | grep -E '^"(Key|Value)"' | paste - - >$FILE
  wc -l $FILE
done
URLS=$ALL REV=0
etcdctl --endpoints $URLS endpoint hashkv --rev $REV -w json |
  grep -oE '"(Endpoint|revision|hash|compact_revision)":[^,}]*' | paste - - - -
diff m2.txt m3.txt || true
diff m1.txt m2.txt || true

# Read the output before you continue. Only m1 says that tea costs 18.00, and this morning's
# orders in the same files say 98.00. So m1 is wrong, whichever member an alarm may name.
# 看完輸出再繼續。只有m1上茶葉的價格是18.00，而這些檔案裡今早的訂單都是98.00。
# 所以不管警報指出的是誰，壞的都是m1。
. ./m1.env
systemctl disable --now $UNIT && mv $DATA/member $NAME-$(date +%Y%m%d-%H%M%S)-old

# Remove it, add it as a learner, and give it a vote once it has caught up. The loops are
# there because etcd refuses such changes until its members have been connected for a while.
# 先移除它，再以Learner身分加入，等它追上之後提升。
# 成員之間剛連上時，etcd會拒絕成員變更，所以要用迴圈重試。
until
  ID=$(etcdctl --endpoints $OTHERS member list | grep "$PEER," | cut -d, -f1)
  etcdctl --endpoints $OTHERS member remove $ID
do sleep 1; done
until
  etcdctl --endpoints $OTHERS member add $NAME --peer-urls $PEER --learner && systemctl enable --now --no-block $UNIT
do sleep 1; done
until
  LEADER=$(etcdctl --endpoints $OTHERS endpoint status | grep ', true, false,' | cut -d, -f1)
  ID=$(etcdctl --endpoints $OTHERS member list | grep "$PEER," | cut -d, -f1)
  etcdctl --endpoints "$LEADER" member promote $ID
do sleep 1; done

# The hashes now agree. There is an alarm only if you have turned on the corruption check.
# 現在雜湊值一致了。只有啟用了資料損壞檢查，才會有警報需要解除。
etcdctl --endpoints $URLS endpoint hashkv --rev $REV -w json |
  grep -oE '"(Endpoint|revision|hash|compact_revision)":[^,}]*' | paste - - - -
until etcdctl --endpoints $ME alarm disarm; do sleep 1; done
systemctl start shop
