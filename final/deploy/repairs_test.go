//go:build deploy

package deploy

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"
)

// The methods in this file follow the sections of RUNBOOK.md, as an operator would.

// save runs the block "snapshot" or "copy" on host n, and returns the name of the saved copy.
func (r *runbook) save(n int, how string) string {
	r.t.Helper()
	r.sh(n, r.block("space"))
	return r.sh(n, "{\n"+r.block(how)+"} >&2; ls -d $COPY")
}

// open starts a scratch member on host n, and returns the name of its snapshot. The argument how names the block
// that prepares its directory.
func (r *runbook) open(n int, how, saved string) string {
	r.t.Helper()
	blocks := r.block(how) + r.block("scratch")
	return r.sh(n, printLogOnFailure+"; COPY="+saved+"; {\n"+blocks+"} >&2; ls $SNAPSHOT")
}

// inspect opens a saved copy, lists its keys, and closes it again. That must not change the saved copy.
func (r *runbook) inspect(n int, how, saved string) (snapshot string, keys []string) {
	r.t.Helper()
	checksums := "find " + saved + " -type f -exec cksum {} +"
	before := r.sh(n, checksums)

	snapshot = r.open(n, how, saved)
	keys = r.keys(n, "$SCRATCH")
	r.do("close", n)
	require.Equal(r.t, before, r.sh(n, checksums))
	return snapshot, keys
}

// hashes compares the members at the given URLs, and returns the revision and the hash of each.
func (r *runbook) hashes(n int, urls, revision string) (revisions, hashes []string) {
	r.t.Helper()
	output := r.with(n, "URLS="+urls+" REV="+revision, "hashes")
	row := regexp.MustCompile(`"revision":(\d+)\t"hash":(\d+)\t"compact_revision":`)
	for _, columns := range row.FindAllStringSubmatch(output, -1) {
		revisions, hashes = append(revisions, columns[1]), append(hashes, columns[2])
	}
	return revisions, hashes
}

// requireHashes checks that all the members at the given URLs respond, with that many distinct hashes.
func (r *runbook) requireHashes(n int, urls string, distinct int) {
	r.t.Helper()
	caughtUp := r.await(n, "for url in $(echo "+urls+" | tr , ' '); do etcdctl --endpoints $url get any; echo $url; done")
	_, hashes := r.hashes(n, urls, "0")
	require.Len(r.t, hashes, len(strings.Fields(caughtUp)))
	slices.Sort(hashes)
	require.Len(r.t, slices.Compact(hashes), distinct)
}

// keys lists the copy at a URL, with one line for each key.
func (r *runbook) keys(n int, url string) []string {
	r.t.Helper()
	r.with(n, "set -o pipefail; FILE=keys.txt URL="+url, "keys")
	return strings.Split(r.sh(n, "cat keys.txt"), "\n")
}

// setAside moves a member's data to the saved copies. As the page says, that fails if the disk is empty.
func (r *runbook) setAside(n int) {
	r.t.Helper()
	if _, log, err := runOnce(r.login(n, r.block("set-aside"))); err != nil {
		require.Contains(r.t, log, "No such file")
	}
}

// replace replaces the member on host n, from step 2 on. It repeats the blocks that fail, as the page says.
func (r *runbook) replace(n int) {
	r.t.Helper()
	r.setAside(n)
	r.await(n, r.block("remove"))
	r.await(n, r.block("add"))
	r.await(n, r.block("promote"))
	r.await(n, "etcdctl --endpoints $ME get any")
}

// rebuild rebuilds the cluster from a snapshot on host n.
func (r *runbook) rebuild(n int, snapshot string) {
	r.t.Helper()
	r.do("stop", allHosts...)
	name := rebuildLine.FindString(r.with(n, "SNAPSHOT="+snapshot, "prepare"))
	for _, n := range allHosts {
		r.restore(n, name)
	}
	r.do("start", allHosts...)
	r.requireHashes(n, "$ALL", 1)
}

// restore restores host n. The name is the line that the block "prepare" has printed.
func (r *runbook) restore(n int, name string) {
	r.t.Helper()
	r.setAside(n)
	require.Contains(r.t, r.with(n, name, "restore"), "snap\nwal")
}

// keysPerWrite is the number of keys that write puts with one transaction, to save starting etcdctl for each.
const keysPerWrite = 20

// write writes new keys through the member of host n. The count must be a multiple of keysPerWrite.
func (r *runbook) write(n, count int) {
	r.t.Helper()
	for range count / keysPerWrite {
		puts := ""
		for range keysPerWrite {
			r.written++
			key := fmt.Sprintf("order-%05d", r.written)
			r.acknowledged = append(r.acknowledged, key)
			puts += "put " + key + " " + valueOf(key) + "\n"
		}
		r.await(n, "printf '\n"+puts+"\n\n' | etcdctl --endpoints $ME txn")
	}
}

func valueOf(key string) string { return "paid-" + key }

// missingFrom returns the acknowledged keys that a listing lacks, or has with a wrong value.
func (r *runbook) missingFrom(listing []string) []string {
	return slices.DeleteFunc(slices.Clone(r.acknowledged), func(key string) bool {
		return slices.Contains(listing, fmt.Sprintf("\"Key\" : %q\t\"Value\" : %q", key, valueOf(key)))
	})
}

// requireRepaired does the checks that follow every repair, and compares the number of acknowledged writes that are
// missing with lost. Those writes are not expected again later.
func (r *runbook) requireRepaired(lost int) {
	r.t.Helper()
	health := r.await(1, r.block("health"))
	require.Equal(r.t, 3, strings.Count(health, " false "), health)
	require.NotContains(r.t, health, "alarm")
	r.requireHashes(1, "$ALL", 1)

	missing := r.missingFrom(r.keys(1, "$ME"))
	r.t.Logf("%d of %d acknowledged writes are missing", len(missing), len(r.acknowledged))
	require.Len(r.t, missing, lost)
	r.acknowledged = slices.DeleteFunc(r.acknowledged, func(key string) bool { return slices.Contains(missing, key) })
}
