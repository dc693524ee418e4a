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

// KeysAPI reads and changes keys (book §8.3.1). A key is a path, and "/" is the root. It is cleaned
// like path.Clean, and may contain any byte. Options may be nil. If the server refuses a request, the
// error is an Error with one of the ErrorCode constants.
//
// Responses are JSON, so bytes that are not UTF-8 are received as U+FFFD.
type KeysAPI interface {
	// Get reads a key, or the names in a directory.
	Get(ctx context.Context, key string, opts *GetOptions) (*Response, error)

	// Set writes a key and creates the directories above it.
	Set(ctx context.Context, key, value string, opts *SetOptions) (*Response, error)

	// Delete removes a key or a directory.
	Delete(ctx context.Context, key string, opts *DeleteOptions) (*Response, error)

	// Create is Set for a key that must not exist.
	Create(ctx context.Context, key, value string) (*Response, error)

	// CreateInOrder writes a new key into a directory. Its name is a number, greater than all before,
	// as in a queue. It is in Response.Node.Key.
	CreateInOrder(ctx context.Context, dir, value string, opts *CreateInOrderOptions) (*Response, error)

	// Update is Set for a key that must exist.
	Update(ctx context.Context, key, value string) (*Response, error)

	// Watcher reports the changes of a key. It starts with the first Next.
	Watcher(key string, opts *WatcherOptions) Watcher
}

// GetOptions are the options of a Get.
type GetOptions struct {
	Recursive bool // the whole tree below a directory, not only its children
	Sort      bool // by key; else unordered
	Quorum    bool // reads the newest value in the cluster; else one member's
}

// PrevExistType is a condition of SetOptions.
type PrevExistType string

const (
	PrevIgnore  = PrevExistType("")      // whether or not the key exists
	PrevExist   = PrevExistType("true")  // only if it does
	PrevNoExist = PrevExistType("false") // only if it does not
)

// SetOptions are the conditions and effects of a Set. All conditions have to be true.
type SetOptions struct {
	PrevValue string // only if this is stored; "" is no condition
	PrevIndex uint64 // only if ModifiedIndex is this; 0 is no condition
	PrevExist PrevExistType

	TTL              time.Duration // when the key expires, in whole seconds, rounded up; 0 is never
	Refresh          bool          // gives the key a new TTL and nothing else; without an event for watchers. The value has to be ""
	Dir              bool          // makes a directory; the value is ignored
	NoValueOnSuccess bool          // the response has no Node
}

// CreateInOrderOptions are the options of a CreateInOrder.
type CreateInOrderOptions struct {
	TTL time.Duration // as in SetOptions
}

// DeleteOptions are the conditions and effects of a Delete.
type DeleteOptions struct {
	PrevValue string // as in SetOptions
	PrevIndex uint64
	Recursive bool // a directory with its content
	Dir       bool // an empty directory
}

// NewKeysAPI returns the KeysAPI of a client.
func NewKeysAPI(c Client) KeysAPI { return NewKeysAPIWithPrefix(c, "/v2/keys") }

// NewKeysAPIWithPrefix is for a server with another path than /v2/keys.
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

// checkTTL refuses a negative TTL: the server would create a key without expiry.
func checkTTL(ttl time.Duration) error {
	if ttl < 0 {
		return fmt.Errorf("client: the TTL must not be negative (got %v)", ttl)
	}
	return nil
}

// The actions: one request each.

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

// keyPath returns the path of a key on a server, which is always below the prefix.
func keyPath(prefix, key string) string {
	p := path.Join("/", prefix, path.Clean("/"+key))
	if strings.HasSuffix(key, "/") {
		p += "/" // the same key; kept for messages with the URL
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
			seconds++ // 0 would expire at once
		}
		form.Set("ttl", strconv.FormatInt(seconds, 10))
	}
}

// Response is the result of a call of the keys API: the action and its key.
type Response struct {
	// Action is get, set, create, update, compareAndSwap, delete, compareAndDelete or expire.
	Action string `json:"action"`

	// Node is the key after the action. It is nil only after a Set with NoValueOnSuccess, and if
	// Follow reports that the key does not exist.
	Node *Node `json:"node"`

	// PrevNode is the key as it was before, nil if it did not exist or the action is a read.
	PrevNode *Node `json:"prevNode"`

	// Index is the store's index at the time of the response; for a watch, at its start. It counts the
	// changes of all keys. A watcher with this AfterIndex reports the changes after a Get.
	Index uint64 `json:"-"`

	// ClusterID is the same for all members of a cluster, in hex.
	ClusterID string `json:"-"`
}

// Node is a key with its value, or a directory.
type Node struct {
	Key   string `json:"key"` // the whole path; "" is the root
	Dir   bool   `json:"dir,omitempty"`
	Value string `json:"value"`
	Nodes Nodes  `json:"nodes"` // of a directory

	CreatedIndex  uint64 `json:"createdIndex"`  // of the Set or Create that made it
	ModifiedIndex uint64 `json:"modifiedIndex"` // of the last change

	Expiration *time.Time `json:"expiration,omitempty"` // nil: never
	TTL        int64      `json:"ttl,omitempty"`        // seconds until then
}

// String omits the value and the children.
func (n *Node) String() string {
	return fmt.Sprintf("{Key: %s, CreatedIndex: %d, ModifiedIndex: %d, TTL: %d}", n.Key, n.CreatedIndex, n.ModifiedIndex, n.TTL)
}

// TTLDuration is TTL as a duration.
func (n *Node) TTLDuration() time.Duration { return time.Duration(n.TTL) * time.Second }

// Nodes can be sorted by key.
type Nodes []*Node

// Len, Less and Swap implement sort.Interface.
func (ns Nodes) Len() int           { return len(ns) }
func (ns Nodes) Less(i, j int) bool { return ns[i].Key < ns[j].Key }

// unmarshalHTTPResponse converts an HTTP response of the keys API to a Response or an error. A body
// without a Node is not from etcd, and is refused: programs use the Node without a check.
func (ns Nodes) Swap(i, j int) { ns[i], ns[j] = ns[j], ns[i] }

// unmarshalHTTPResponse converts an HTTP response from the keys API to a Response or an error. It rejects
// a body that unexpectedly has no node. etcd never sends one, and callers use Node without checking it.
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

// storeIndex is 0 if the header is missing: a proxy may remove it.
func storeIndex(resp *http.Response) uint64 {
	index, err := strconv.ParseUint(resp.Header.Get("X-Etcd-Index"), 10, 64)
	if err != nil {
		return 0
	}
	return index
}
