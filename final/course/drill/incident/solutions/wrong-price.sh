# Compare the hashes at one revision. Trust them, and not a CORRUPT alarm, which can name
# a healthy member. The get waits until the member has reached that revision.
REVISION=$(etcdctl --endpoints $M2 get any -w fields | sed -n 's/^"Revision" : //p')
hash_of() {
  etcdctl --endpoints $1 get any >/dev/null
  etcdctl --endpoints $1 endpoint hashkv --rev $REVISION | cut -d, -f2
}
HASH1=$(hash_of $M1) HASH2=$(hash_of $M2) HASH3=$(hash_of $M3)
echo "m1:$HASH1 m2:$HASH2 m3:$HASH3"

# Replace m1 only if the other two agree with each other, and not with m1.
if [ "$HASH2" ] && [ "$HASH2" = "$HASH3" ] && [ "$HASH2" != "$HASH1" ]; then
  # etcd refuses to change its members until they have been connected for a few seconds,
  # which is why some commands are repeated.
  id_of_m1() { etcdctl --endpoints $M2 member list | grep $PEER1 | cut -d, -f1; }
  until etcdctl --endpoints $M2 member remove $(id_of_m1); do sleep 1; done
  systemctl stop m1
  mv m1.etcd m1.old

  # Add the new member as a learner, and give it a vote once it has caught up.
  until etcdctl --endpoints $M2 member add m1 --peer-urls $PEER1 --learner; do sleep 1; done
  systemctl start m1
  until etcdctl --endpoints $M2 member promote $(id_of_m1); do sleep 1; done

  # There is an alarm only if you have turned on the corruption check.
  etcdctl --endpoints $M2 alarm disarm
fi
