package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"

	"insideetcd/ch01-intro/support/testenv/loopback"
	"insideetcd/final/course/upstream"
	"insideetcd/final/localcluster"
)

// bookCommand returns the command for a member that runs the book's etcd, and saves its coverage counters in folder.
func bookCommand(program, folder string) ([]string, error) {
	address, err := loopback.FreeAddr()
	return []string{program, "-counters", address, folder}, err
}

// countersOf returns the address and the folder from the [bookCommand] of m.
func countersOf(m *localcluster.Member) (address, folder string) { return m.Command[2], m.Command[3] }

// A lineRecorder finds out which lines the members run, in a cluster of the book's etcd. It is safe for
// concurrent use.
type lineRecorder struct {
	cluster     *localcluster.Cluster
	isRecording atomic.Bool

	mu     sync.Mutex
	latest []upstream.Recording
}

// save makes a member save and reset its counters, if it is running. The counters die with the process, so this
// has to happen before the member is stopped.
func (r *lineRecorder) save(ctx context.Context, m *localcluster.Member) error {
	if m.State() != localcluster.Running {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	address, _ := countersOf(m)
	request, _ := http.NewRequestWithContext(ctx, http.MethodDelete, "http://"+address, nil) // the URL is valid
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return fmt.Errorf("saving the counters of %s: %w", m.Name, err)
	}
	defer response.Body.Close()

	if reason, _ := io.ReadAll(response.Body); response.StatusCode != http.StatusOK {
		return fmt.Errorf("saving the counters of %s: %s", m.Name, reason)
	}
	return nil
}

// start begins a recording, by discarding everything that has been counted so far.
func (r *lineRecorder) start(ctx context.Context) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, m := range r.cluster.Members() {
		_, folder := countersOf(m)
		if err := errors.Join(r.save(ctx, m), os.RemoveAll(folder)); err != nil {
			return err
		}
	}
	r.isRecording.Store(true)
	return nil
}

// stop ends the recording, and keeps the result for recorded. If a member does not respond, the recording continues.
func (r *lineRecorder) stop(ctx context.Context) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.isRecording.Load() {
		return errors.New("no recording has been started")
	}

	members := r.cluster.Members()
	for _, m := range members {
		if err := r.save(ctx, m); err != nil {
			return err
		}
	}
	r.isRecording.Store(false)

	var all []upstream.Recording
	for _, m := range members {
		lines, err := savedLines(ctx, m)
		if err != nil {
			return err
		}
		all = append(all, upstream.Recording{Event: upstream.OwnEvent, Member: m.Name, Lines: lines})
	}
	r.latest = all
	return nil
}

// recorded returns the latest complete recording, with one element for each member.
func (r *lineRecorder) recorded() []upstream.Recording {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.latest
}

// savedLines returns the lines that a member has run, according to all the counters in its folder.
func savedLines(ctx context.Context, m *localcluster.Member) (upstream.Lines, error) {
	_, folder := countersOf(m)
	if _, err := os.Stat(folder); err != nil { // the member has been down all along
		return upstream.Lines{}, nil
	}

	convert := exec.CommandContext(ctx, "go", "tool", "covdata", "textfmt", "-i", ".", "-o", "profile.txt")
	convert.Dir = folder
	if out, err := convert.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("reading the counters of %s: %w: %s", m.Name, err, out)
	}
	profile, err := os.ReadFile(filepath.Join(folder, "profile.txt"))
	return upstream.ParseProfile(string(profile)), err
}
