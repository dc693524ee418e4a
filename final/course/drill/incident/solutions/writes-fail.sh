# Discard the history, shrink the files, and only then clear the alarm.
REVISION=$(etcdctl --endpoints $M1 get any -w fields | awk '/^"Revision"/ {print $3}')
etcdctl --endpoints $M1 compaction --physical $REVISION
etcdctl --endpoints $ALL defrag
etcdctl --endpoints $M1 alarm disarm
