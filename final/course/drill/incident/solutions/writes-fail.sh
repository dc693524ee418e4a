# Save the history, and then discard it.
COPY=$NAME-$(date +%Y%m%d-%H%M%S).db
etcdctl --endpoints $ME endpoint status && etcdctl --endpoints $ME --command-timeout 5m snapshot save $COPY
REV=$(etcdctl --endpoints $ME get any -w fields | sed -n 's/^"Revision" : //p')
etcdctl --endpoints $ME --command-timeout 1m compaction --physical $REV

# On one member at a time, keep the history from piling up again, and shrink the file. The
# quota has to hold the writes of two retention periods.
for m in m1 m2 m3; do
  . ./$m.env
  echo 'auto-compaction-mode: periodic' >>$CONFIG
  echo 'auto-compaction-retention: 5s' >>$CONFIG
  systemctl restart $UNIT
  until
    etcdctl --endpoints $ME endpoint status && etcdctl --endpoints $ME --command-timeout 5m defrag
  do sleep 1; done
done

# Only then clear the alarm.
until etcdctl --endpoints $ME alarm disarm; do sleep 1; done
