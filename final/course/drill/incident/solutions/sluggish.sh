# Move the write-ahead log back to the local disk. The member keeps its log, and therefore
# its ID, so it does not have to be replaced. The other two keep serving in the meantime.
# 把WAL搬回本機磁碟。日誌還在，ID就可以沿用，不必替換成員。
# 這期間，另外兩個成員照常提供服務。
. ./m1.env
systemctl disable --now $UNIT
mv mnt/nfs/wal $DATA/member/wal
sed -i.old '/^wal-dir:/d' $CONFIG
ls $DATA/member/wal/*.wal && systemctl enable --now --no-block $UNIT
