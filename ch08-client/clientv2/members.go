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

// MembersAPI lists and changes the members of the cluster. If the cluster rejects a request, the error
// is a *[MessageError].
type MembersAPI interface {
	// List returns all members.
	List(ctx context.Context) ([]Member, error)

	// Add adds a member with the given peer URL. The member's process has to be started afterward.
	Add(ctx context.Context, peerURL string) (*Member, error)

	// Remove removes a member permanently. It is not an error if the member has already been removed.
	Remove(ctx context.Context, mID string) error

	// Update replaces the peer URLs of a member.
	Update(ctx context.Context, mID string, peerURLs []string) error

	// Leader returns the current leader.
	Leader(ctx context.Context) (*Member, error)
}

// Member describes one member of the cluster. Name and ClientURLs are empty until the member has started
// for the first time.
type Member struct {
	ID         string   `json:"id"` // in hexadecimal
	Name       string   `json:"name"`
	PeerURLs   []string `json:"peerURLs"`   // where other members reach it
	ClientURLs []string `json:"clientURLs"` // where clients reach it
}

// NewMembersAPI returns a [MembersAPI] that sends its requests through c.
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

// jsonAction is a request with an optional JSON body.
type jsonAction struct {
	method, path string
	body         any // nil if there is no body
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

// callJSON sends a request and decodes the JSON body of the reply into response, unless response is nil.
// callJSON returns an error if the reply's HTTP status is not one of statuses.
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

// Discoverer looks up the endpoints of the cluster in a DNS domain. If the domain has several clusters,
// serviceName selects one of them. Otherwise serviceName may be empty.
type Discoverer interface {
	Discover(domain string, serviceName string) ([]string, error)
}

// NewSRVDiscover returns a [Discoverer] that uses DNS SRV records. It takes https endpoints from
// _etcd-client-ssl._tcp.DOMAIN and http endpoints from _etcd-client._tcp.DOMAIN. A service name is
// appended to the first label, as in _etcd-client-NAME._tcp.DOMAIN.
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
