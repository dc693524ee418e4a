package clientv2

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// MembersAPI reads and changes the members of the cluster. If the cluster refuses a request, the error
// is a *MessageError.
type MembersAPI interface {
	// List returns all members.
	List(ctx context.Context) ([]Member, error)

	// Add adds a member with this peer URL, which then has to be started.
	Add(ctx context.Context, peerURL string) (*Member, error)

	// Remove removes a member permanently. If it was removed before, the error is nil.
	Remove(ctx context.Context, mID string) error

	// Update replaces the peer URLs of a member.
	Update(ctx context.Context, mID string, peerURLs []string) error

	// Leader returns the member that leads.
	Leader(ctx context.Context) (*Member, error)
}

// Member is a member of the cluster.
type Member struct {
	ID         string   `json:"id"`         // in hex
	Name       string   `json:"name"`       // "" before its first start
	PeerURLs   []string `json:"peerURLs"`   // for other members
	ClientURLs []string `json:"clientURLs"` // for clients; none before its first start
}

// NewMembersAPI returns the MembersAPI of a client.
func NewMembersAPI(c Client) MembersAPI { return &httpMembersAPI{c} }

type httpMembersAPI struct{ client httpClient }

const membersPath = "/v2/members"

func (m *httpMembersAPI) List(ctx context.Context) ([]Member, error) {
	var list struct {
		Members []Member `json:"members"`
	}
	err := callJSON(ctx, m.client, &jsonAction{http.MethodGet, membersPath, nil}, &list, http.StatusOK)
	return list.Members, err
}

func (m *httpMembersAPI) Add(ctx context.Context, peerURL string) (*Member, error) {
	added := &Member{}
	act := &jsonAction{http.MethodPost, membersPath, peerURLs{[]string{peerURL}}}
	if err := callJSON(ctx, m.client, act, added, http.StatusCreated); err != nil {
		return nil, err
	}
	return added, nil
}

func (m *httpMembersAPI) Remove(ctx context.Context, mID string) error {
	act := &jsonAction{method: http.MethodDelete, path: keyPath(membersPath, mID)}
	return callJSON(ctx, m.client, act, nil, http.StatusNoContent, http.StatusGone)
}

func (m *httpMembersAPI) Update(ctx context.Context, mID string, urls []string) error {
	act := &jsonAction{method: http.MethodPut, path: keyPath(membersPath, mID), body: peerURLs{urls}}
	return callJSON(ctx, m.client, act, nil, http.StatusNoContent)
}

func (m *httpMembersAPI) Leader(ctx context.Context) (*Member, error) {
	leader := &Member{}
	act := &jsonAction{method: http.MethodGet, path: membersPath + "/leader"}
	if err := callJSON(ctx, m.client, act, leader, http.StatusOK); err != nil {
		return nil, err
	}
	return leader, nil
}

type peerURLs struct {
	PeerURLs []string `json:"peerURLs"`
}

// jsonAction is a request with a JSON body, or without a body.
type jsonAction struct {
	method, path string
	body         any // nil: none
}

func (a *jsonAction) HTTPRequest(endpoint url.URL) *http.Request {
	if a.body == nil {
		return newRequest(a.method, endpoint, a.path, nil, "", "")
	}
	text, err := json.Marshal(a.body)
	if err != nil {
		return nil
	}
	return newRequest(a.method, endpoint, a.path, nil, "application/json", string(text))
}

// callJSON sends a request and decodes the response, if it has one of the statuses, into response, which
// may be nil.
func callJSON(ctx context.Context, client httpClient, act httpAction, response any, statuses ...int) error {
	resp, body, err := client.Do(ctx, act)
	if err != nil {
		return err
	}
	if !slices.Contains(statuses, resp.StatusCode) {
		return unmarshalFailedKeysResponse(resp, body)
	}
	if response != nil && json.Unmarshal(body, response) != nil {
		return notJSON(resp, body)
	}
	return nil
}

// Discoverer finds the endpoints of a cluster by the name of a domain. A serviceName selects one of
// several clusters in a domain; it may be empty.
type Discoverer interface {
	Discover(domain string, serviceName string) ([]string, error)
}

// NewSRVDiscover looks up the DNS records _etcd-client-ssl._tcp.DOMAIN, whose endpoints are https,
// and _etcd-client._tcp.DOMAIN, http. A service name follows "client" or "ssl" with a dash.
func NewSRVDiscover() Discoverer { return srvDiscover{net.LookupSRV} }

type srvDiscover struct {
	lookup func(service, proto, name string) (string, []*net.SRV, error)
}

func (d srvDiscover) Discover(domain, serviceName string) ([]string, error) {
	suffix := ""
	if serviceName != "" {
		suffix = "-" + serviceName
	}
	secure, errSecure := d.endpoints("https", "etcd-client-ssl"+suffix, domain)
	plain, errPlain := d.endpoints("http", "etcd-client"+suffix, domain)
	if errSecure != nil && errPlain != nil {
		return nil, fmt.Errorf("client: no SRV records for %s: %w", domain, errors.Join(errSecure, errPlain))
	}
	return append(secure, plain...), nil
}

func (d srvDiscover) endpoints(scheme, service, domain string) (endpoints []string, err error) {
	_, records, err := d.lookup(service, "tcp", domain)
	for _, r := range records {
		host := net.JoinHostPort(strings.TrimSuffix(r.Target, "."), strconv.Itoa(int(r.Port)))
		endpoints = append(endpoints, scheme+"://"+host)
	}
	return endpoints, err
}
