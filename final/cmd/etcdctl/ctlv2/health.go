package ctlv2

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"time"

	"insideetcd/ch08-client/clientv2"
)

// healthInterval is how long "cluster-health --forever" pauses between checks.
const healthInterval = 10 * time.Second

func (c *ctl) healthCommand() *command {
	var forever bool
	cmd := &command{name: "cluster-health", short: "check the health of every member", flags: newFlags()}
	cmd.run = func([]string) error {
		c.noSync = true // the check fetches the list of members itself
		client, err := c.client()
		if err != nil {
			return err
		}
		transport, err := c.transport()
		if err != nil {
			return err
		}
		httpClient := &http.Client{Transport: transport, Timeout: c.timeout}
		if !forever {
			return c.health(client, httpClient)
		}

		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
		defer stop()
		for ctx.Err() == nil {
			if err := c.health(client, httpClient); err != nil && !errors.Is(err, errUnhealthy) {
				return err
			}
			fmt.Printf("\nnext check after 10 second...\n\n")
			select {
			case <-time.After(healthInterval):
			case <-ctx.Done():
			}
		}
		return nil
	}
	cmd.flags.BoolVar(&forever, "forever", false, "check every ten seconds until Ctrl-C")
	alias(cmd.flags, "f", "forever")
	return cmd
}

// errUnhealthy makes the program exit with the code exitUnhealthy. Its message is empty because the
// results of the health check have already been printed.
var errUnhealthy = failWithText(exitUnhealthy, "")

// health prints the health of each member and of the cluster. The cluster is healthy if all members
// are, and degraded if only some are.
func (c *ctl) health(client clientv2.Client, httpClient *http.Client) error {
	ctx, cancel := c.context()
	defer cancel()
	members, err := clientv2.NewMembersAPI(client).List(ctx)
	if err != nil {
		fmt.Println("cluster may be unhealthy: failed to list members")
		return keysError(err)
	}

	healthy := 0
	for _, m := range members {
		if memberIsHealthy(httpClient, m) {
			healthy++
		}
	}

	switch healthy {
	case len(members):
		fmt.Println("cluster is healthy")
		return nil
	case 0:
		fmt.Println("cluster is unavailable")
	default:
		fmt.Println("cluster is degraded")
	}
	return errUnhealthy
}

// memberIsHealthy tries the member's client URLs in turn until one responds. It prints the result
// and reports whether the member is healthy.
func memberIsHealthy(httpClient *http.Client, m clientv2.Member) bool {
	if len(m.ClientURLs) == 0 {
		fmt.Printf("member %s is unreachable: no available published client urls\n", m.ID)
		return false
	}
	for _, url := range m.ClientURLs {
		healthy, err := askHealth(httpClient, url)
		switch {
		case err != nil:
			fmt.Printf("failed to check the health of member %s on %s: %v\n", m.ID, url, err)
			continue
		case healthy:
			fmt.Printf("member %s is healthy: got healthy result from %s\n", m.ID, url)
		default:
			fmt.Printf("member %s is unhealthy: got unhealthy result from %s\n", m.ID, url)
		}
		return healthy
	}
	fmt.Printf("member %s is unreachable: %v are all unreachable\n", m.ID, m.ClientURLs)
	return false
}

func askHealth(httpClient *http.Client, url string) (bool, error) {
	resp, err := httpClient.Get(url + "/health")
	if err != nil {
		return false, err
	}
	defer resp.Body.Close()

	var body struct{ Health any } // etcd 3 sends the string "true", and etcd 2 a boolean
	if err := json.NewDecoder(resp.Body).Decode(&body); err != nil {
		return false, err
	}
	return body.Health == "true" || body.Health == true, nil
}
