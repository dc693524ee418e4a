package clientv2

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"time"
)

// KeysAPI reads and writes keys (book §8.3.1). A key is a slash-separated path with "/" as the root. It
// may contain any bytes, and is normalized with path.Clean. Any options argument may be nil. If the
// server rejects a request, the error is an [Error].
//
// Responses are JSON, so bytes that are not valid UTF-8 come back as U+FFFD.
type KeysAPI interface {
	// Get reads a key, or lists a directory.
	Get(ctx context.Context, key string, opts *GetOptions) (*Response, error)

	// Set writes a key, creating its parent directories if necessary.
	Set(ctx context.Context, key, value string, opts *SetOptions) (*Response, error)

	// Delete removes a key or a directory.
	Delete(ctx context.Context, key string, opts *DeleteOptions) (*Response, error)

	// Create is like Set, but fails if the key already exists.
	Create(ctx context.Context, key, value string) (*Response, error)

	// CreateInOrder adds a key to a directory, under a generated name that sorts after all earlier ones.
	// This is useful for queues. The name is returned in Response.Node.Key.
	CreateInOrder(ctx context.Context, dir, value string, opts *CreateInOrderOptions) (*Response, error)

	// Update is like Set, but fails if the key does not exist.
	Update(ctx context.Context, key, value string) (*Response, error)

	// Watcher returns a Watcher for a key. No request is sent until its Next method is called.
	Watcher(key string, opts *WatcherOptions) Watcher
}

// GetOptions holds the options for [KeysAPI.Get].
type GetOptions struct {
	Recursive bool // list the whole tree under a directory, not just its children
	Sort      bool // sort the results by key
	Quorum    bool // read through Raft; otherwise the result may be stale
}

// PrevExistType makes a write conditional on whether the key exists.
type PrevExistType string

// These are the values of [SetOptions.PrevExist].
const (
	PrevIgnore  = PrevExistType("")      // write whether or not the key exists
	PrevExist   = PrevExistType("true")  // write only if the key exists
	PrevNoExist = PrevExistType("false") // write only if the key does not exist
)

// SetOptions holds the options for [KeysAPI.Set]. The write happens only if all its conditions hold.
type SetOptions struct {
	PrevValue string // if not empty, the key must have this value
	PrevIndex uint64 // if not zero, the key must have this ModifiedIndex
	PrevExist PrevExistType

	// TTL is the time until the key expires, rounded up to whole seconds. Zero means no expiration.
	TTL time.Duration

	// Refresh changes only the key's TTL, without notifying watchers. The value must be empty.
	Refresh bool

	Dir              bool // create a directory, and ignore the value
	NoValueOnSuccess bool // leave the Node out of the response
}

// CreateInOrderOptions holds the options for [KeysAPI.CreateInOrder].
type CreateInOrderOptions struct {
	TTL time.Duration // as in SetOptions
}

// DeleteOptions holds the options for [KeysAPI.Delete].
type DeleteOptions struct {
	PrevValue string // as in SetOptions
	PrevIndex uint64 // as in SetOptions
	Recursive bool   // allow deleting a directory along with its contents
	Dir       bool   // allow deleting an empty directory
}

// NewKeysAPI returns a [KeysAPI] that sends its requests through c.
func NewKeysAPI(c Client) KeysAPI { return NewKeysAPIWithPrefix(c, "/v2/keys") }

// NewKeysAPIWithPrefix is like [NewKeysAPI], but for a server that has its keys under the URL path p
// instead of /v2/keys.
func NewKeysAPIWithPrefix(c Client, p string) KeysAPI { return &httpKeysAPI{client: c, prefix: p} }

type httpKeysAPI struct {
	client httpClient
	prefix string
}

func (k *httpKeysAPI) Get(ctx context.Context, key string, opts *GetOptions) (*Response, error) {
	return k.do(ctx, &getAction{prefix: k.prefix, key: key, options: orZero(opts)})
}

func (k *httpKeysAPI) Set(ctx context.Context, key, value string, opts *SetOptions) (*Response, error) {
	act := &setAction{prefix: k.prefix, key: key, value: value, options: orZero(opts)}
	if err := checkTTL(act.options.TTL); err != nil {
		return nil, err
	}
	return k.do(ctx, act)
}

func (k *httpKeysAPI) Create(ctx context.Context, key, value string) (*Response, error) {
	return k.Set(ctx, key, value, &SetOptions{PrevExist: PrevNoExist})
}

func (k *httpKeysAPI) Update(ctx context.Context, key, value string) (*Response, error) {
	return k.Set(ctx, key, value, &SetOptions{PrevExist: PrevExist})
}

func (k *httpKeysAPI) CreateInOrder(
	ctx context.Context, dir, value string, opts *CreateInOrderOptions,
) (*Response, error) {
	act := &createInOrderAction{prefix: k.prefix, dir: dir, value: value, options: orZero(opts)}
	if err := checkTTL(act.options.TTL); err != nil {
		return nil, err
	}
	return k.do(ctx, act)
}

func (k *httpKeysAPI) Delete(ctx context.Context, key string, opts *DeleteOptions) (*Response, error) {
	return k.do(ctx, &deleteAction{prefix: k.prefix, key: key, options: orZero(opts)})
}

func (k *httpKeysAPI) do(ctx context.Context, act httpAction) (*Response, error) {
	resp, body, err := k.client.Do(ctx, act)
	if err != nil {
		return nil, err
	}
	return unmarshalHTTPResponse(resp, body)
}

func orZero[T any](options *T) (zero T) {
	if options == nil {
		return zero
	}
	return *options
}

// checkTTL rejects a negative TTL, which would otherwise create a key that never expires.
func checkTTL(ttl time.Duration) error {
	if ttl < 0 {
		return fmt.Errorf("client: the TTL must not be negative (got %v)", ttl)
	}
	return nil
}

// Each of the following actions builds the HTTP request for one method of KeysAPI.

type getAction struct {
	prefix, key string
	options     GetOptions
}

func (g *getAction) HTTPRequest(endpoint url.URL) *http.Request {
	return newRequest(http.MethodGet, endpoint, keyPath(g.prefix, g.key), url.Values{
		"recursive": {strconv.FormatBool(g.options.Recursive)},
		"sorted":    {strconv.FormatBool(g.options.Sort)},
		"quorum":    {strconv.FormatBool(g.options.Quorum)},
	}, "", "")
}

type setAction struct {
	prefix, key, value string
	options            SetOptions
}

func (s *setAction) HTTPRequest(endpoint url.URL) *http.Request {
	o := s.options
	query := conditions(o.PrevValue, o.PrevIndex)
	if o.PrevExist != PrevIgnore {
		query.Set("prevExist", string(o.PrevExist))
	}
	setFlag(query, "dir", o.Dir)
	setFlag(query, "noValueOnSuccess", o.NoValueOnSuccess)

	form := url.Values{}
	setFlag(form, "refresh", o.Refresh)
	if !o.Dir && !(o.Refresh && s.value == "") {
		form.Set("value", s.value)
	}
	setTTL(form, o.TTL)
	return newForm(http.MethodPut, endpoint, keyPath(s.prefix, s.key), query, form)
}

type createInOrderAction struct {
	prefix, dir, value string
	options            CreateInOrderOptions
}

func (c *createInOrderAction) HTTPRequest(endpoint url.URL) *http.Request {
	form := url.Values{"value": {c.value}}
	setTTL(form, c.options.TTL)
	return newForm(http.MethodPost, endpoint, keyPath(c.prefix, c.dir), nil, form)
}

type deleteAction struct {
	prefix, key string
	options     DeleteOptions
}

func (d *deleteAction) HTTPRequest(endpoint url.URL) *http.Request {
	query := conditions(d.options.PrevValue, d.options.PrevIndex)
	setFlag(query, "recursive", d.options.Recursive)
	setFlag(query, "dir", d.options.Dir)
	return newRequest(http.MethodDelete, endpoint, keyPath(d.prefix, d.key), query, "", "")
}

// keyPath returns the URL path for a key. The key is cleaned first, so ".." cannot escape from the prefix.
func keyPath(prefix, key string) string {
	p := path.Join("/", prefix, path.Clean("/"+key))
	if strings.HasSuffix(key, "/") {
		p += "/" // makes no difference to the server, but keeps the URL as the caller wrote it
	}
	return p
}

func newForm(method string, endpoint url.URL, path string, query, form url.Values) *http.Request {
	return newRequest(method, endpoint, path, query, "application/x-www-form-urlencoded", form.Encode())
}

func conditions(prevValue string, prevIndex uint64) url.Values {
	query := url.Values{}
	if prevValue != "" {
		query.Set("prevValue", prevValue)
	}
	if prevIndex != 0 {
		query.Set("prevIndex", strconv.FormatUint(prevIndex, 10))
	}
	return query
}

func setFlag(values url.Values, name string, on bool) {
	if on {
		values.Set(name, "true")
	}
}

func setTTL(form url.Values, ttl time.Duration) {
	if ttl > 0 {
		seconds := int64(ttl / time.Second)
		if ttl%time.Second > 0 {
			seconds++ // round up, because a TTL of 0 would expire immediately
		}
		form.Set("ttl", strconv.FormatInt(seconds, 10))
	}
}

// Response is the result of a [KeysAPI] call, or one event from a [Watcher].
type Response struct {
	// Action is get, set, create, update, compareAndSwap, delete, compareAndDelete or expire.
	Action string `json:"action"`

	// Node is the key after the action. It is nil only for a Set with NoValueOnSuccess, or when Follow
	// reports that the key does not exist.
	Node *Node `json:"node"`

	// PrevNode is the key before the action. It is nil if the key did not exist, and for reads.
	PrevNode *Node `json:"prevNode"`

	// Index is the store's index, a counter of the changes to all keys. The counter is read at the time of
	// the response or, for a watch, at the time the request arrived. To watch for the changes that follow
	// a Get, use the Index from that Get as WatcherOptions.AfterIndex.
	Index uint64 `json:"-"`

	// ClusterID identifies the cluster, in hexadecimal.
	ClusterID string `json:"-"`
}

// Node is a key and its value, or a directory.
type Node struct {
	Key   string `json:"key"` // the full path, or "" for the root
	Dir   bool   `json:"dir,omitempty"`
	Value string `json:"value"`
	Nodes Nodes  `json:"nodes"` // the children, if this is a directory

	CreatedIndex  uint64 `json:"createdIndex"`  // the store's index when the node was created
	ModifiedIndex uint64 `json:"modifiedIndex"` // the store's index when it was last changed

	Expiration *time.Time `json:"expiration,omitempty"` // nil if the node does not expire
	TTL        int64      `json:"ttl,omitempty"`        // seconds left until Expiration
}

// String describes the node, leaving out its value and its children.
func (n *Node) String() string {
	return fmt.Sprintf("{Key: %s, CreatedIndex: %d, ModifiedIndex: %d, TTL: %d}",
		n.Key, n.CreatedIndex, n.ModifiedIndex, n.TTL)
}

// TTLDuration returns the TTL as a time.Duration.
func (n *Node) TTLDuration() time.Duration { return time.Duration(n.TTL) * time.Second }

// Nodes is a list of nodes. It implements sort.Interface, ordering them by key.
type Nodes []*Node

// Len implements sort.Interface.
func (ns Nodes) Len() int { return len(ns) }

// Less implements sort.Interface.
func (ns Nodes) Less(i, j int) bool { return ns[i].Key < ns[j].Key }

// Swap implements sort.Interface.
func (ns Nodes) Swap(i, j int) { ns[i], ns[j] = ns[j], ns[i] }

// unmarshalHTTPResponse converts an HTTP response from the keys API to a Response or an error. Unless the
// request set noValueOnSuccess, a body without a node is an error, because etcd never sends such a body
// and callers use Node without checking for nil.
func unmarshalHTTPResponse(resp *http.Response, body []byte) (*Response, error) {
	if resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusCreated {
		return nil, unmarshalFailedKeysResponse(resp, body)
	}
	if len(body) == 0 {
		return nil, ErrEmptyBody
	}

	r := &Response{Index: storeIndex(resp), ClusterID: resp.Header.Get("X-Etcd-Cluster-Id")}
	if err := json.Unmarshal(body, r); err != nil || r.Action == "" || r.Node == nil && !wantsNoNode(resp.Request) {
		return nil, notJSON(resp, body)
	}
	return r, nil
}

func wantsNoNode(r *http.Request) bool { return r.URL.Query().Get("noValueOnSuccess") == "true" }

// storeIndex returns the store's index from the X-Etcd-Index header. It returns 0 if the header is
// missing, for example because a proxy has removed it.
func storeIndex(resp *http.Response) uint64 {
	index, err := strconv.ParseUint(resp.Header.Get("X-Etcd-Index"), 10, 64)
	if err != nil {
		return 0
	}
	return index
}
