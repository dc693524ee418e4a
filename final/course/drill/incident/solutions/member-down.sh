# The new member will copy one of the other two, so save their data and compare it. If the
# shop has written in between, compare again with the lower revision as REV.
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
systemctl disable --now $UNIT && mv $DATA/member $NAME-$(date +%Y%m%d-%H%M%S)-old || true

# Remove it, add it as a learner, and give it a vote once it has caught up. The loops are
# there because etcd refuses such changes until its members have been connected for a while.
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
