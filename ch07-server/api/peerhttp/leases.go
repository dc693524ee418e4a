package peerhttp

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/leasepb"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/ch06-storage/lease"
)

// A member that is not the leader forwards lease requests to the leader's peer URLs, using Ask. Each
// request is a POST, and both the request and the response body are protobuf messages.

const (
	// LeasePrefix is the path for renewing a lease.
	LeasePrefix = "/leases"

	// LeaseInternalPrefix is the path for looking up a lease's remaining TTL.
	LeaseInternalPrefix = "/leases/internal"

	// maxLeaseRequest is the maximum size of a lease request in bytes. A legitimate request holds
	// only an ID and a flag. etcd has no such limit (regression Q3).
	maxLeaseRequest = 64 << 10
)

// A Lessor renews and looks up leases on the leader. It is implemented by etcdserver.EtcdServer.
//
// Its methods return lease.ErrNotPrimary if this member is not the leader. If the member takes too
// long to apply the entries committed before the request, they return an error with a Timeout
// method that reports true.
type Lessor interface {
	RenewHere(ctx context.Context, id lease.ID) (ttlSeconds int64, err error)
	TimeToLiveHere(ctx context.Context, r *pb.LeaseTimeToLiveRequest) (*pb.LeaseTimeToLiveResponse, error)
}

// A Message is a protobuf request or response.
type Message interface {
	MarshalVT() ([]byte, error)
	UnmarshalVT([]byte) error
}

// renew serves POST /leases, which renews a lease.
func (h *handler) renew(w http.ResponseWriter, r *http.Request) {
	var request pb.LeaseKeepAliveRequest
	h.serveLease(w, r, &request, func() (Message, error) {
		ttl, err := h.self.RenewHere(r.Context(), lease.ID(request.ID))
		return &pb.LeaseKeepAliveResponse{ID: request.ID, TTL: ttl}, err
	})
}

// timeToLive serves POST /leases/internal, which returns the remaining TTL of a lease.
func (h *handler) timeToLive(w http.ResponseWriter, r *http.Request) {
	var request leasepb.LeaseInternalRequest
	h.serveLease(w, r, &request, func() (Message, error) {
		if request.LeaseTimeToLiveRequest == nil {
			return nil, errors.New("the request does not name a lease")
		}
		response, err := h.self.TimeToLiveHere(r.Context(), request.LeaseTimeToLiveRequest)
		return &leasepb.LeaseInternalResponse{LeaseTimeToLiveResponse: response}, err
	})
}

// serveLease decodes the request body, calls respond, and writes the resulting message or error to w.
// The status codes are the same as in etcd 3.4.
func (h *handler) serveLease(w http.ResponseWriter, r *http.Request, into Message, respond func() (Message, error)) {
	if r.Method != http.MethodPost {
		http.Error(w, "Method Not Allowed", http.StatusMethodNotAllowed)
		return
	}

	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxLeaseRequest))
	if err != nil {
		http.Error(w, "error reading body", http.StatusBadRequest)
		return
	}
	if err := into.UnmarshalVT(body); err != nil {
		http.Error(w, "error unmarshalling request", http.StatusBadRequest)
		return
	}

	resp, err := respond()
	if err == nil {
		body, err = resp.MarshalVT()
	}
	switch {
	case errors.Is(err, lease.ErrLeaseNotFound):
		http.Error(w, err.Error(), http.StatusNotFound)
	case isTimeout(err):
		http.Error(w, "waiting for node to catch up its applied index has timed out", http.StatusRequestTimeout)
	case err != nil:
		http.Error(w, err.Error(), http.StatusBadRequest)
	default:
		w.Header().Set("Content-Type", "application/protobuf")
		if _, err := w.Write(body); err != nil {
			h.lg.Warn("failed to send a response to a peer", "peer", r.RemoteAddr, "path", r.URL.Path, "error", err)
		}
	}
}

func isTimeout(err error) bool {
	var timed interface{ Timeout() bool }
	return errors.As(err, &timed) && timed.Timeout()
}

// maxLeaseResponse is the maximum size of a lease response, which can list a great many keys.
const maxLeaseResponse = rafthttp.MaxMessageBytes

// Ask sends an encoded lease request to url and decodes the reply into response. It returns
// lease.ErrLeaseNotFound if the leader reports that the lease does not exist. After any other
// error, it is worth trying again, possibly with another member.
func Ask(ctx context.Context, client *http.Client, url string, request []byte, response Message) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(request))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/protobuf")

	resp, err := client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(io.LimitReader(resp.Body, maxLeaseResponse+1))
	switch {
	case len(b) > maxLeaseResponse:
		return fmt.Errorf("the response from %s is longer than %d bytes", url, maxLeaseResponse)
	case err != nil:
		return fmt.Errorf("read the response from %s: %w", url, err)
	case resp.StatusCode == http.StatusNotFound && bytes.Contains(b, []byte(lease.ErrLeaseNotFound.Error())):
		return lease.ErrLeaseNotFound
	case resp.StatusCode != http.StatusOK:
		return fmt.Errorf("%s responded with %s: %.200s", url, resp.Status, b)
	}

	if err := response.UnmarshalVT(b); err != nil {
		return fmt.Errorf("decode the response from %s: %w", url, err)
	}
	return nil
}
