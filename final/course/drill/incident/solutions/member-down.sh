# Remove the old member first. etcd refuses to change its members until they have been
# connected for a few seconds, which is why some commands are repeated.
id_of_m2() { etcdctl --endpoints $M1 member list | grep $PEER2 | cut -d, -f1; }
until etcdctl --endpoints $M1 member remove $(id_of_m2); do sleep 1; done
systemctl stop m2
mv m2.etcd m2.old

# Add the new member as a learner, and give it a vote once it has caught up.
until etcdctl --endpoints $M1 member add m2 --peer-urls $PEER2 --learner; do sleep 1; done
systemctl start m2
until etcdctl --endpoints $M1 member promote $(id_of_m2); do sleep 1; done
