package main

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"testing/iotest"

	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch08-client/clientv2"
	"insideetcd/ch08-client/local"
)

// network is the transport of a v2 client. Every host name leads to the same member.
type network struct {
	*http.Transport
	// around handles each request, and calls send to let it reach the member.
	around func(r *http.Request, send sender) (*http.Response, error)
}

type sender func(*http.Request) (*http.Response, error)

func (n *network) RoundTrip(r *http.Request) (*http.Response, error) {
	return n.around(r, n.Transport.RoundTrip)
}

// withV2 calls play with a client of a new member. play MUST set around before the first call.
func withV2(cfg clientv2.Config, play func(context.Context, clientv2.Client, *network) error) error {
	return local.Serve(nil, func(_ *etcdserver.EtcdServer, addr string) error {
		n := &network{Transport: &http.Transport{
			DisableKeepAlives: true,
			DialContext:       func(context.Context, string, string) (net.Conn, error) { return net.Dial("tcp", addr) },
		}}
		cfg.Transport = n
		c, err := clientv2.New(cfg)
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		return play(ctx, c, n)
	})
}

// cut breaks the connection of an answer after its header.
func cut(answer *http.Response) {
	_ = answer.Body.Close()
	answer.Body = io.NopCloser(iotest.ErrReader(errors.New("the connection broke")))
}
