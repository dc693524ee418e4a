# Register again whenever the lease is lost.
sed -i.old 's/go register(client)/go func() { for { register(client); time.Sleep(time.Second) } }()/' payments.go
systemctl restart payments
