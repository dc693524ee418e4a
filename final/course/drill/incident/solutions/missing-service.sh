# Register again whenever the lease is lost.
# 租約一丟，就重新註冊。
sed -i.old 's/go register(client)/go func() { for { register(client); time.Sleep(time.Second) } }()/' payments.go
systemctl restart payments
