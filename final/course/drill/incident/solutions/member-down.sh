# The new member will copy one of the other two, so save their data and compare it. If the
# shop has written in between, compare again with the lower revision as REV.
# 新成員會複製另外兩個成員之一，所以先保存並比較它們的資料。
# 如果網店在這期間有寫入，就把REV設為較小的revision，再比較一次。
for m in m1 m3; do
  . ./$m.env
  COPY=$NAME-$(date +%Y%m%d-%H%M%S).db
  etcdctl --endpoints $ME endpoint status && etcdctl --endpoints $ME --command-timeout 5m snapshot save $COPY
done
. ./m2.env
URLS=$OTHERS REV=0
etcdctl --endpoints $URLS endpoint hashkv --rev $REV -w json |
  grep -oE '"(Endpoint|revision|hash|compact_revision)":[^,}]*' | paste - - - -

# They agree, so stop m2. If its disk is still empty, mv finds nothing to move.
# 兩者一致，可以停掉m2了。如果它的磁碟還是空的，mv會報錯，可以忽略。
systemctl disable --now $UNIT && mv $DATA/member $NAME-$(date +%Y%m%d-%H%M%S)-old || true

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
