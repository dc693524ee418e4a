# Save the history, and then discard it.
# 先保存歷史，再把它壓縮掉。
COPY=$NAME-$(date +%Y%m%d-%H%M%S).db
etcdctl --endpoints $ME endpoint status && etcdctl --endpoints $ME --command-timeout 5m snapshot save $COPY
REV=$(etcdctl --endpoints $ME get any -w fields | sed -n 's/^"Revision" : //p')
etcdctl --endpoints $ME --command-timeout 1m compaction --physical $REV

# On one member at a time, keep the history from piling up again, and shrink the file. The
# quota has to hold the writes of two retention periods.
# 逐個成員開啟自動壓縮，免得歷史再次堆積，然後縮小檔案。
# 配額要裝得下兩個保留期的寫入。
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
# 最後才解除警報。
until etcdctl --endpoints $ME alarm disarm; do sleep 1; done
