# Sign a new certificate for each member. The members read it at the next connection.
# 給每個成員簽發新憑證。下次建立連線時，成員就會讀取它。
cd pki
for m in m1 m2 m3; do
  . ../$m.env
  printf 'subjectAltName=IP:%s,IP:127.0.0.1\nextendedKeyUsage=serverAuth,clientAuth\n' $IP >extensions
  for owner in $NAME root; do
    openssl req -newkey rsa:2048 -nodes -keyout $owner.key -subj /CN=$owner |
      openssl x509 -req -CA ca.crt -CAkey ca.key -CAcreateserial -sha256 -days 365 -extfile extensions -out $owner.crt
  done
done
cd ..
