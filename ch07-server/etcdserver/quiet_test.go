package etcdserver_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch07-server/etcdserver/servertest"
)

// The only warnings allowed are those that a running member logs when a peer stops.
func TestAHealthyStartAndStopLogNoWarnings(t *testing.T) {
	for _, names := range [][]string{{"m1"}, {"m1", "m2", "m3"}} {
		dir := t.TempDir()
		log, err := os.Create(filepath.Join(dir, "log"))
		require.NoError(t, err)
		defer log.Close()
		warnings := func() string { text, _ := os.ReadFile(log.Name()); return string(text) }
		synctest.Test(t, func(t *testing.T) {
			c := servertest.New()
			defer time.Sleep(time.Minute)
			defer c.Close()
			for _, name := range names {
				cfg := c.Config(filepath.Join(dir, name), name, names...)
				cfg.Logger = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))
				s, err := c.Start(cfg)
				require.NoError(t, err)
				defer func() { require.NoError(t, s.Err()) }()

				// Let the member's first dials fail before the next member starts. If a dial fails after that
				// peer has connected, it causes a warning, as it does in etcd.
				synctest.Wait()
			}
			time.Sleep(10 * time.Second)
			require.Empty(t, warnings())
			c.Close()
			for line := range strings.Lines(warnings()) {
				require.Regexp(t, "peer (became|is still) inactive", line)
			}
		})
	}
}
