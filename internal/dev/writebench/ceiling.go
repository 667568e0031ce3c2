//go:build linux

package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/pprof/profile"
	"golang.org/x/sync/errgroup"
)

// This file extrapolates the rate of large machines. With enough cores, a node is as fast as its busiest goroutine. So
// the nodes run as if they had more cores, and CPU profiles show the time of each goroutine.

// debugPurpose is the purpose of the nodes' ports for profiles; see cluster.listeners.
const debugPurpose = 3

// busiest is the goroutine with the most CPU time on any node.
type busiest struct {
	name string
	time time.Duration
}

// profileNodes starts to profile all nodes. The returned function waits for the result.
func profileNodes(ctx context.Context, c *cluster, d time.Duration) func() (busiest, error) {
	var group errgroup.Group
	var found [nodeCount]busiest
	for i, address := range c.listeners(debugPurpose) {
		group.Go(func() error {
			data, err := fetch(ctx, fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%.0f", address, d.Seconds()), "")
			if err != nil {
				return err
			}
			p, err := profile.ParseData(data)
			if err == nil {
				found[i] = busiestOf(p)
			}
			return err
		})
	}
	return func() (busiest, error) {
		err := group.Wait()
		return slices.MaxFunc(found[:], func(a, b busiest) int { return int(a.time - b.time) }), err
	}
}

func busiestOf(p *profile.Profile) (most busiest) {
	times := map[string]time.Duration{}
	for _, s := range p.Sample {
		if name := goroutineOf(s); name != "" {
			times[name] += time.Duration(s.Value[len(s.Value)-1])
			if times[name] > most.time {
				most = busiest{name, times[name]}
			}
		}
	}
	return most
}

// goroutineOf names the goroutine of a sample by its first function. Goroutines with the same one count together, which can
// only lower the ceiling. The result is empty for those that grow in number with the cores or the callers.
func goroutineOf(s *profile.Sample) string {
	var stack []string // outermost first
	for _, location := range s.Location {
		for _, line := range location.Line {
			stack = append(stack, line.Function.Name)
		}
	}
	slices.Reverse(stack)
	runs := func(part string) bool {
		return slices.ContainsFunc(stack, func(f string) bool { return strings.Contains(f, part) })
	}
	switch {
	case runs("actors/loop.(*Loop).Run"):
		return "loop " + strings.Join(s.Label["loop"], "")
	case runs("net/http.(*conn).serve") && runs("api/internal/links."):
		return "the link of a Go client"
	case len(stack) == 0, strings.HasPrefix(stack[0], "runtime."), strings.HasPrefix(stack[0], "net/http."), runs("internal/sched.Go"):
		return "" // the collector and the scheduler, HTTP connections, tasks
	case len(stack) > 1 && strings.HasPrefix(stack[0], "sync."):
		return stack[1]
	}
	return stack[0]
}
