# The hashes show that m1 differs from the other two.
REVISION=$(etcdctl --endpoints $M2 get any -w fields | awk '/^"Revision"/ {print $3}')
etcdctl --endpoints $ALL endpoint hashkv --rev $((REVISION - 10))

# Remove it. etcd refuses to change its members until they have been connected for a few
# seconds, which is why some commands are repeated.
id_of_m1() { etcdctl --endpoints $M2 member list | grep $PEER1 | cut -d, -f1; }
until etcdctl --endpoints $M2 member remove $(id_of_m1); do sleep 1; done
systemctl stop m1
mv m1.etcd m1.old

# Add the new member as a learner, and give it a vote once it has caught up.
until etcdctl --endpoints $M2 member add m1 --peer-urls $PEER1 --learner; do sleep 1; done
systemctl start m1
until etcdctl --endpoints $M2 member promote $(id_of_m1); do sleep 1; done
