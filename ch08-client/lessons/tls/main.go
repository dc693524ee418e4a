// Protection of calls from others, and how each side knows the identity of the other:
//
//	go run ./ch08-client/lessons/tls
//
// certificates.go creates the certificates in memory; etcd reads them from the files of --cert-file,
// --key-file and --trusted-ca-file (TLSInfo in ch04-rafthttp/transport/tlsinfo.go). With a verified
// certificate a client is the user in its common name (commonName in ch08-client/v3rpc/permission.go).
package main

import (
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch04-rafthttp/lessons"
)

func main() {
	lessons.Main(steps, lang.Text{
		EN: `In etcd: TLSInfo in ch04-rafthttp/transport/tlsinfo.go, Client.transportCredentials in ch08-client/clientv3/client.go.
Try next: in step 2, give the client InsecureSkipVerify: true and no RootCAs. It connects: what does it know of the server?`,
		ZH: `在etcd中：請看ch04-rafthttp/transport/tlsinfo.go的TLSInfo，以及
ch08-client/clientv3/client.go的Client.transportCredentials。
接下來可以試試：替第2步的客戶端設定InsecureSkipVerify: true，並拿掉RootCAs。它連得上，但能確定對方是誰嗎？`,
	})
}
