# Make sure that the lost members stay down, and restart the survivor as a cluster of one.
systemctl stop m1 m2 m3
cp m3.yml m3.yml.old
echo 'force-new-cluster: true' >>m3.yml
systemctl start m3
until etcdctl --endpoints $M3 endpoint health; do sleep 1; done
mv m3.yml.old m3.yml

# Add the others one at a time. Each needs the member list as it is when it joins.
join() {
  until etcdctl --endpoints $M3 member add $1 --peer-urls $2 --learner; do sleep 1; done
  sed -i.old "s|^initial-cluster: .*|initial-cluster: $3|" $1.yml
  systemctl start $1
  ID=$(etcdctl --endpoints $M3 member list | grep $2 | cut -d, -f1)
  until etcdctl --endpoints $M3 member promote $ID; do sleep 1; done
}
join m1 $PEER1 m1=$PEER1,m3=$PEER3
join m2 $PEER2 $CLUSTER
