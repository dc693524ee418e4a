# Preserve the history, in case somebody compacts it.
etcdctl --endpoints $M1 snapshot save backups/now.db

# Go back one revision at a time until the prices are there.
REVISION=$(etcdctl --endpoints $M1 get any -w fields | sed -n 's/^"Revision" : //p')
prices() { etcdctl --endpoints $M1 get /shop/prices/ --prefix --rev $REVISION; }
until [ "$(prices)" ]; do REVISION=$((REVISION - 1)); done

# Write them back. The output has each key on one line, and its value on the next.
prices | while read key && read value; do etcdctl --endpoints $M1 put $key "$value"; done
