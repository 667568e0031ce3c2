//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// With -regions, each node is a region of its own, and the callers are in the first. Both systems have their masters there.
// Nodes listen on 127.0.0.1 and advertise farHost, where proxies add the delays. Gossip decides nothing, and is not delayed.

const farHost = "127.0.0.2"

var zoneNames = [nodeCount]string{"r1", "r2", "r3"}

// roundTrips are those from the first region to the second, from the first to the third, and from the second to the third.
type roundTrips []time.Duration

func parseRoundTrips(list string) (trips roundTrips, err error) {
	for text := range strings.SplitSeq(list, ",") {
		d, err := time.ParseDuration(strings.TrimSpace(text))
		if err != nil {
			return nil, err
		}
		trips = append(trips, d)
	}
	if len(trips) != nodeCount {
		return nil, errors.New("want three round trips, such as 2ms,30ms,80ms")
	}
	return trips, nil
}

func (t roundTrips) between(a, b int) time.Duration {
	if a == b {
		return 0
	}
	return t[a+b-1]
}

// advertised returns the addresses under which others reach some listeners of the nodes. With regions, it starts their proxies.
func (c *cluster) advertised(trips roundTrips, listeners []string) ([]string, error) {
	if trips == nil {
		return listeners, nil
	}
	var far []string
	for node, address := range listeners {
		far = append(far, strings.Replace(address, "127.0.0.1", farHost, 1))
		stop, err := startProxy(far[node], address, func(port int) time.Duration { return trips.between(c.regionOf(port), node) / 2 })
		if err != nil {
			return nil, err
		}
		c.proxies = append(c.proxies, stop)
	}
	return far, nil
}

// regionOf returns the region of the process that has opened a connection from a port.
func (c *cluster) regionOf(port int) int {
	c.mu.Lock()
	processes := slices.Clone(c.processes)
	c.mu.Unlock()
	socket := socketAt(port)
	return max(slices.IndexFunc(processes, func(p *process) bool { return hasSocket(p.cmd.Process.Pid, socket) }), 0)
}

// partitionView is a partition in the status of a Ringmaster node.
type partitionView struct {
	Master string
	Term   uint64
}

func partitionsAt(ctx context.Context, address string) ([]partitionView, error) {
	body, err := fetch(ctx, "http://"+address+"/v1/status", "")
	if err != nil {
		return nil, err
	}
	var status struct{ Partitions []partitionView }
	err = json.Unmarshal(body, &status)
	return status.Partitions, err
}

// checkMastersHome fails until all masters are in the first region.
func checkMastersHome(ctx context.Context, address string) error {
	partitions, err := partitionsAt(ctx, address)
	away := func(p partitionView) bool { return p.Master != nodeNames[0] }
	if err == nil && (len(partitions) == 0 || slices.ContainsFunc(partitions, away)) {
		return errors.New("some masters are not in the first region")
	}
	return err
}

// outageTime is how long the first region is silent. The ring owner stops waiting for it after ten seconds.
const outageTime = 15 * time.Second

// failOver freezes the first region, as if its network had failed, and describes how Ringmaster copes under a load.
// It fails if there was an election since the masters were as in before.
func failOver(c *cluster, r *run, before []partitionView) (string, error) {
	second := c.listeners(0)[1]
	first := c.processes[0].cmd.Process
	now, err := partitionsAt(r.ctx, second)
	if err != nil || !slices.Equal(before, now) {
		return "", errors.Join(err, errors.New("there was an election without a failure"))
	}
	longest := r.load.During(func() {
		err = first.Signal(syscall.SIGSTOP)
		err = errors.Join(err, sched.Sleep(r.ctx, outageTime), first.Signal(syscall.SIGCONT))
	}).Millis(100)
	began := time.Now()
	if err == nil {
		err = c.await(r.ctx, func(ctx context.Context) error { return checkMastersHome(ctx, second) })
	}
	return fmt.Sprintf("no election; longest call without the first region %.0f ms; masters back after %.1f s",
		longest, time.Since(began).Seconds()), err
}
