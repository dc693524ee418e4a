package embed

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Dashboards and alerts for etcd depend on the names, types and labels of its metrics. A metric without
// labels must have a sample from the start, so that alerts can find it.
func TestMetricsMatchEtcd(t *testing.T) {
	cfg := config(t.TempDir())
	cfg.Metrics = MetricsExtensive
	running(t, cfg)
	labels, types := registered(t)
	table, err := os.ReadFile("testdata/metrics.tsv")
	require.NoError(t, err)
	for line := range strings.Lines(string(table)) {
		if strings.HasPrefix(line, "#") {
			continue
		}

		// The columns are the name, the type, the labels and, if this server lacks the metric, the reason. The last
		// two may be missing from a line.
		columns := append(strings.Split(strings.TrimSuffix(line, "\n"), "\t"), "", "", "")
		name, kind, want, absent := columns[0], columns[1], columns[2], columns[3]
		got, isThere := labels[name]
		assert.Equalf(t, absent == "", isThere, "whether the metric %s is registered", name)
		if !isThere {
			continue
		}
		assert.Equal(t, sorted(want), sorted(got), "labels of %s", name)

		// A metric with labels may have no samples yet, and its type is then unknown.
		if want == "" || types[name] != "" {
			assert.Equal(t, kind, types[name], "type of %s", name)
		}
	}
}

var description = regexp.MustCompile(`fqName: "([^"]+)".*variableLabels: \{([^}]*)\}`)

// registered returns the labels of all registered metrics, and the types of those that have
// samples.
func registered(t *testing.T) (labels, types map[string]string) {
	registry := prometheus.DefaultRegisterer.(*prometheus.Registry)
	all := make(chan *prometheus.Desc)
	go func() {
		defer close(all)
		registry.Describe(all)
	}()
	labels, types = map[string]string{}, map[string]string{}
	for d := range all {
		found := description.FindStringSubmatch(d.String())
		require.NotNil(t, found, d.String())
		labels[found[1]] = found[2]
	}
	now, err := registry.Gather()
	require.NoError(t, err)
	for _, family := range now {
		types[family.GetName()] = strings.ToLower(family.GetType().String())
	}
	return labels, types
}

func sorted(labels string) []string {
	all := strings.Split(labels, ",")
	slices.Sort(all)
	return all
}
