package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.yaml.in/yaml/v3"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch04-rafthttp/transport"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/localcluster"
)

// These are the shop's keys and prefixes.
const (
	shopPrefix  = "/shop/"
	pricePrefix = shopPrefix + "prices/"
	orderPrefix = shopPrefix + "orders/"
	shopKey     = "/services/shop"
)

var products = []string{"bread", "cheese", "coffee", "honey", "rice", "tea"}

// A priceList holds a price for each product, in the order of products.
type priceList []string

var (
	yesterday = priceList{"12.00", "45.00", "60.00", "38.00", "20.00", "88.00"}
	today     = priceList{"14.00", "49.00", "66.00", "42.00", "22.00", "98.00"}
)

// These are the numbers of orders that were taken before the incident, before and after the backup.
const ordersYesterday, ordersToday = 100, 200

const (
	orderInterval = 250 * time.Millisecond
	callTimeout   = time.Second
	logLines      = 5 // how many lines of the log the page shows
)

var errStopped = errors.New("the shop is stopped")

// A shop is the application that depends on the cluster. It uses etcd in the three usual ways: it reads and
// writes keys to take orders, keeps a cache of its keys with a watch, and registers itself with a lease. It is a
// [localcluster.Unit], although it runs in the drill's own process.
type shop struct {
	dir      string
	language lang.Language
	orders   atomic.Int64 // the number of the latest order
	ordering sync.Mutex   // held during an order; the drill holds it to keep the shop from writing

	// needs, if not empty, is the key of a service without which the shop cannot take orders. It is guarded
	// by ordering.
	needs string

	// excused lists the wrong prices that the incident itself causes, for which the reader is not to blame. It
	// is guarded by ordering.
	excused []string

	mu           sync.Mutex
	stop         func()            // nil unless the shop is running
	acknowledged map[string]string // the last value of each key that the cluster has acknowledged
	cache        map[string]string
	failure      error         // why the latest order failed, or nil
	unreported   error         // a failure since the drill's last check, which would otherwise miss a short outage
	latest       time.Time     // when the latest order ended
	downtime     time.Duration // until latest
	log          []string      // the end of the log

	// hasMischarged is true once an order has been taken at a price that is neither the shop's own nor excused.
	hasMischarged bool
}

// shopSettings is the content of shop.yml.
type shopSettings struct {
	Endpoints  string `yaml:"endpoints"`
	CACert     string `yaml:"cacert"`
	SkipVerify bool   `yaml:"insecure-skip-tls-verify"`
}

func readYAML[T any](file string) (settings T, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return settings, err
	}
	err = yaml.Unmarshal(text, &settings)
	return settings, err
}

// connect returns a client with the settings in shop.yml.
func (s *shop) connect() (*clientv3.Client, error) {
	settings, err := readYAML[shopSettings](filepath.Join(s.dir, "shop.yml"))
	if err != nil {
		return nil, err
	}
	trust := transport.TLSInfo{TrustedCAFile: settings.CACert, InsecureSkipVerify: settings.SkipVerify}
	tls, err := trust.ClientConfig()
	if err != nil {
		return nil, err
	}

	// Reconnect often, so that the shop recovers as soon as the cluster does.
	reconnect := grpc.WithConnectParams(grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: callTimeout, Multiplier: 1, MaxDelay: callTimeout},
		MinConnectTimeout: 5 * callTimeout,
	})
	return clientv3.New(clientv3.Config{
		Endpoints:   strings.Split(settings.Endpoints, ","),
		TLS:         tls,
		DialOptions: []grpc.DialOption{reconnect},
	})
}

var badShopSettings = lang.Text{
	EN: "the shop cannot start with the settings in shop.yml: %w",
	ZH: "shop.yml裡的設定有誤，網店無法啟動：%w",
}

// Start reads shop.yml and starts the shop.
func (s *shop) Start() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stop != nil {
		return nil
	}
	c, err := s.connect()
	if err != nil {
		return fmt.Errorf(badShopSettings.In(s.language), err)
	}

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	for _, task := range []func(context.Context, *clientv3.Client){s.takeOrder, s.keepCache, stayRegistered} {
		running.Go(func() {
			for sleep(ctx, orderInterval) {
				task(ctx, c)
			}
		})
	}
	s.stop = func() {
		cancel()
		running.Wait()
		c.Close()
	}
	return nil
}

// Stop stops the shop.
func (s *shop) Stop() {
	s.mu.Lock()
	stop := s.stop
	s.stop = nil
	s.mu.Unlock()

	if stop != nil {
		stop()
		s.record("", errStopped)
	}
}

// State returns whether the shop is running or stopped.
func (s *shop) State() localcluster.State {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stop == nil {
		return localcluster.Stopped
	}
	return localcluster.Running
}

// takeOrder serves one customer, unless the drill is keeping the shop from writing.
func (s *shop) takeOrder(ctx context.Context, c *clientv3.Client) {
	if !s.ordering.TryLock() {
		return
	}
	defer s.ordering.Unlock()

	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	s.record(s.order(ctx, c))
}

// order looks up the price of a product, and stores an order for it. It returns a line for the log.
func (s *shop) order(ctx context.Context, c *clientv3.Client) (string, error) {
	if s.needs != "" {
		if _, err := lookUp(ctx, c, s.needs); err != nil {
			return "", err
		}
	}

	// The product is random, because in a fixed order its price would always be read from the same member.
	number := s.orders.Add(1)
	product := products[rand.N(len(products))]
	price, err := lookUp(ctx, c, pricePrefix+product)
	if err != nil {
		return "", err
	}
	sale := product + " for " + price
	if err := s.put(ctx, c, orderKey(number), sale); err != nil {
		return "", err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	price = normalizePrice(price)
	if price != s.acknowledged[pricePrefix+product] && !slices.Contains(s.excused, price) {
		s.hasMischarged = true
	}
	return fmt.Sprintf("order %d: %s", number, sale), nil
}

// normalizePrice writes a whole amount as the shop does, so that 14 becomes 14.00. It returns any other value
// unchanged, because all of the shop's prices are whole amounts, and rounding would hide a wrong one.
func normalizePrice(value string) string {
	amount, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
	if err != nil || amount != math.Trunc(amount) {
		return value
	}
	return fmt.Sprintf("%.2f", amount)
}

func orderKey(number int64) string { return fmt.Sprintf("%s%06d", orderPrefix, number) }

// lookUp returns the value of a key, or an error if there is no such key.
func lookUp(ctx context.Context, c *clientv3.Client, key string) (string, error) {
	found, err := c.Get(ctx, key)
	if err != nil {
		return "", err
	}
	if len(found.Kvs) == 0 {
		return "", fmt.Errorf("there is no key %s", key)
	}
	return string(found.Kvs[0].Value), nil
}

// put writes a key, and remembers the write if the cluster acknowledges it.
func (s *shop) put(ctx context.Context, c *clientv3.Client, key, value string) error {
	if _, err := c.Put(ctx, key, value); err != nil {
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.acknowledged[key] = value
	return nil
}

// trade does a day's business in a moment. It sets the prices, and takes the given number of orders.
func (s *shop) trade(ctx context.Context, c *clientv3.Client, prices priceList, orders int) error {
	for i, product := range products {
		if err := s.put(ctx, c, pricePrefix+product, prices[i]); err != nil {
			return err
		}
	}
	return concurrently(orders, func() error {
		_, err := s.order(ctx, c)
		return err
	})
}

// concurrently calls a function n times, and returns the first error.
func concurrently(n int, call func() error) error {
	// A follower can queue only 64 messages until its stream to the leader is open, and drops any further
	// proposals. The streams of a new cluster may not be open yet, so stay well below that number.
	const maxCalls = 24

	var calls errgroup.Group
	calls.SetLimit(maxCalls)
	for range n {
		calls.Go(call)
	}
	return calls.Wait()
}

// record notes the outcome of an order. The shop counts as down from its last success to its next one.
func (s *shop) record(line string, err error) {
	if err != nil {
		line = "order failed: " + err.Error()
	}
	s.writeLog(line)

	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil || s.failure != nil {
		s.downtime += time.Since(s.latest)
	}
	s.unreported = cmp.Or(err, s.unreported)
	s.failure, s.latest = err, time.Now()
}

// startClock measures the downtime from now on. It returns when the next order has ended, successfully or not.
func (s *shop) startClock(ctx context.Context) error {
	now := time.Now()
	s.mu.Lock()
	s.downtime, s.latest = 0, now
	s.mu.Unlock()

	return poll(ctx, "an order", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.latest.After(now)
	})
}

func (s *shop) writeLog(line string) {
	line = time.Now().Format(time.TimeOnly) + " " + line
	appendLine(filepath.Join(s.dir, "shop.log"), line)

	s.mu.Lock()
	defer s.mu.Unlock()
	s.log = append(s.log[max(0, len(s.log)-logLines+1):], line)
}

// keepCache reads the shop's keys, and applies their changes to the cache for as long as the watch lasts. This
// is what Kubernetes does, and it is correct as long as the cluster's revision never goes back.
func (s *shop) keepCache(ctx context.Context, c *clientv3.Client) {
	data, revision, err := readShop(ctx, c, 0)
	if err != nil {
		return
	}
	s.mu.Lock()
	s.cache = data
	s.mu.Unlock()

	for changes := range c.Watch(ctx, shopPrefix, clientv3.WithPrefix(), clientv3.WithRev(revision+1)) {
		if err := changes.Err(); err != nil {
			s.writeLog("reloading the cache, because the watch has ended: " + err.Error())
		}

		s.mu.Lock()
		for _, event := range changes.Events {
			if event.Type == clientv3.EventTypePut {
				s.cache[string(event.Kv.Key)] = string(event.Kv.Value)
			} else {
				delete(s.cache, string(event.Kv.Key))
			}
		}
		s.mu.Unlock()
	}
}

// readShop returns the shop's keys and values at a revision, which may be 0 for the latest one. It also returns
// the cluster's latest revision.
func readShop(ctx context.Context, c *clientv3.Client, revision int64) (map[string]string, int64, error) {
	found, err := c.Get(ctx, shopPrefix, clientv3.WithPrefix(), clientv3.WithRev(revision))
	if err != nil {
		return nil, 0, err
	}

	data := map[string]string{}
	for _, kv := range found.Kvs {
		data[string(kv.Key)] = string(kv.Value)
	}
	return data, found.Header.Revision, nil
}

// stayRegistered registers the shop, and renews its lease until the lease is lost.
func stayRegistered(ctx context.Context, c *clientv3.Client) {
	lease, err := c.Grant(ctx, 10)
	if err != nil {
		return
	}
	if _, err := c.Put(ctx, shopKey, "open", clientv3.WithLease(lease.ID)); err != nil {
		return
	}
	renewals, err := c.KeepAlive(ctx, lease.ID)
	if err != nil {
		return
	}
	for range renewals {
		// The channel is closed when the lease is lost.
	}
}

// staleKeys returns the number of keys for which the cache disagrees with data.
func (s *shop) staleKeys(data map[string]string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	stale := differences(s.cache, data)
	maps.Copy(stale, differences(data, s.cache))
	return len(stale)
}

// differences returns the keys of want that are missing from got, or have another value there.
func differences(want, got map[string]string) map[string]bool {
	keys := map[string]bool{}
	for key, value := range want {
		if got[key] != value {
			keys[key] = true
		}
	}
	return keys
}
