# Sign a new certificate for each member's key. The members read it at the next connection.
echo subjectAltName=IP:127.0.0.1 >pki/ext
for m in m1 m2 m3; do
  openssl req -new -key pki/$m.key -subj /CN=$m |
    openssl x509 -req -CA pki/ca.crt -CAkey pki/ca.key -CAcreateserial -sha256 -days 365 \
      -extfile pki/ext -out pki/$m.crt
done
