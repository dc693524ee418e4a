package e2e

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
)

// The metrics of a learner show that it is one, even after a restart, until it is promoted. The members are
// processes, because all members of one process share their metrics.
func TestALearnerIsVisibleToOperators(t *testing.T) {
	reference(t)
	t.Parallel()
	c := startCluster(t, "o") // The cluster has one member, which runs our server.
	voter := c.Member("m1")
	learner := c.join(voter, oursKind, "--learner")
	awaitGauge := func(want int) {
		t.Helper()
		c.eventually("the gauge has changed", func() error {
			resp, err := http.Get(learner.ClientURL + "/metrics")
			if err != nil {
				return err
			}
			defer resp.Body.Close()
			metrics, err := io.ReadAll(resp.Body)
			if !strings.Contains(string(metrics), fmt.Sprintf("\netcd_server_is_learner %d\n", want)) {
				return fmt.Errorf("etcd_server_is_learner is not %d", want)
			}
			return err
		})
	}

	awaitGauge(1)
	c.restart(learner)
	awaitGauge(1)
	c.promote(learner, voter)
	awaitGauge(0)
}
