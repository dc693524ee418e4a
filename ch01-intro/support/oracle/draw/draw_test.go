package draw

import (
	"encoding/json"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/model"
	v2 "insideetcd/ch01-intro/model/v2"
)

var begin = time.Unix(2_000_000_000, 0)

// history draws and executes 150 requests for each API, as a simulated run does, and reports each
// outcome.
func history(seed uint64, report func(request, response any, err error)) {
	random, store, tree := rand.New(rand.NewPCG(seed, 0)), model.New(), v2.New(0, begin)
	for i := range 150 {
		request := Request(random, store, Options{Accounts: true})
		response, err := store.Do(request)
		report(request, response, err)
		now := begin.Add(time.Duration(i) * time.Second)
		tree.Advance(now)
		requestV2 := V2(random, tree, now.Add(5*time.Second))
		event, err := tree.Do(requestV2)
		report(requestV2, event, err)
	}
}

// The requests and their responses must depend on nothing but the seed.
func TestASeedDeterminesTheHistory(t *testing.T) {
	transcript := func(seed uint64) (lines []string) {
		history(seed, func(request, response any, err error) {
			text, err := json.Marshal([]any{request, response, err})
			require.NoError(t, err)
			lines = append(lines, string(text))
		})
		return lines
	}
	for seed := range uint64(20) {
		require.Equal(t, transcript(seed), transcript(seed))
	}
	require.NotEqual(t, transcript(1), transcript(2))
}

func BenchmarkHistory(b *testing.B) {
	b.ReportAllocs()
	for seed := range uint64(b.N) {
		history(seed, func(any, any, error) {})
	}
}
