# Move the write-ahead log back to the local disk. The member keeps its log, and therefore
# its ID, so it does not have to be replaced. The other two keep serving in the meantime.
systemctl stop m1
mv mnt/nfs/wal m1.etcd/member/wal
sed -i.old '/^wal-dir:/d' m1.yml
systemctl start m1
