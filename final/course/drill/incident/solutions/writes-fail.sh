# Discard the history.
REVISION=$(etcdctl --endpoints $M1 get any -w fields | sed -n 's/^"Revision" : //p')
etcdctl --endpoints $M1 compaction --physical $REVISION

# Keep it from piling up again. The quota has to hold the writes of two retention periods.
for m in m1 m2 m3; do
  echo 'auto-compaction-mode: periodic' >>$m.yml
  echo 'auto-compaction-retention: 5s' >>$m.yml
  systemctl restart $m
  for url in $M1 $M2 $M3; do
    until etcdctl --endpoints $url get any; do sleep 1; done
  done
done

# Shrink the files, and only then clear the alarm.
etcdctl --endpoints $ALL --command-timeout 1m defrag
etcdctl --endpoints $M1 alarm disarm
