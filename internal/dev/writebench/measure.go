//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/internal/load"
)

// A result has the figures of one run.
type result struct {
	// round counts the passes over all jobs, from 1.
	round                int
	version              string
	perSecond            float64
	p50Millis, p99Millis float64
	// cpuMicros is the CPU time of all nodes per call.
	cpuMicros float64
	// written is the bytes that the worst node wrote per byte of values; 0 unless the calls store values.
	written float64
	// peakMiB is the most resident memory that any node had.
	peakMiB float64
	// busiestMicros is the CPU time per call of the goroutine named busiest; 0 without -cores.
	busiestMicros float64
	busiest       string
	// failover describes the loss of a region; empty without -regions.
	failover string
}

func (r result) String() string {
	text := fmt.Sprintf("%.0f/s, p50 %.2f ms, p99 %.1f ms, CPU %.0f µs, written %.2f, peak %.0f MiB",
		r.perSecond, r.p50Millis, r.p99Millis, r.cpuMicros, r.written, r.peakMiB)
	if r.busiestMicros > 0 {
		text += fmt.Sprintf(", %.2f µs in %s", r.busiestMicros, r.busiest)
	}
	if r.failover != "" {
		text += "; " + r.failover
	}
	return text
}

var errNoCalls = errors.New("no call ended during the measurement: increase -duration")

// withCluster starts a new cluster for use, and removes it afterwards.
func withCluster(ctx context.Context, o options, s *system, use func(*cluster) error) (err error) {
	c, err := newCluster(ctx, o.dir)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = fmt.Errorf("%w%s", err, c.logTails())
		}
		err = errors.Join(err, c.close())
	}()
	if err := s.start(ctx, o, c); err != nil {
		return fmt.Errorf("start %s: %w", s.name, err)
	}
	return use(c)
}

// measure runs a job on a cluster.
func measure(ctx context.Context, o options, j job, c *cluster) (r result, err error) {
	ctx, fail := context.WithCancelCause(ctx)
	failed := func(err error) {
		if !errors.Is(err, errRefused) {
			fail(err)
		}
	}
	active := &run{job: j, keys: o.keys, addresses: c.addresses, cluster: c, load: load.New(ctx, failed), ctx: ctx, fail: fail}
	defer active.close()
	if j.client.payload == transfers {
		active.keys = j.size
	}
	if err := j.client.start(active); err != nil {
		return r, err
	}
	r, err = observe(o, c, active)
	if err == nil && active.verify != nil {
		err = active.verify()
	}
	if check := j.client.system.check; err == nil && check != nil {
		err = check(ctx, c)
	}
	return r, err
}

// observe lets a run warm up, records its calls and their cost, and stops it.
func observe(o options, c *cluster, r *run) (result, error) {
	r.load.Wait(o.warmup)
	var masters []partitionView
	var errMasters error
	if o.regions != nil && r.client.system == ringmaster {
		masters, errMasters = partitionsAt(r.ctx, c.listeners(0)[1])
	}
	before, errBefore := c.usage()
	profiled := func() (busiest, error) { return busiest{}, nil }
	if o.cores > 0 {
		profiled = profileNodes(r.ctx, c, o.duration)
	}
	s := r.load.Measure(o.duration)
	after, errAfter := c.usage()
	most, errProfile := profiled()
	var failover string
	if masters != nil {
		failover, errMasters = failOver(c, r, masters)
	}
	r.load.Stop(r.ctx)
	if err := errors.Join(context.Cause(r.ctx), errBefore, errAfter, errProfile, errMasters); err != nil {
		return result{}, err
	}
	if s.Calls() == 0 {
		return result{}, errNoCalls
	}
	var cpu time.Duration
	var written, peak int64
	for i, u := range after {
		cpu += u.CPU - before[i].CPU
		written, peak = max(written, u.Written-before[i].Written), max(peak, u.Peak)
	}
	figures := result{
		version: c.version, perSecond: s.PerSecond(), p50Millis: s.Millis(50), p99Millis: s.Millis(99),
		cpuMicros: s.MicrosPerCall(cpu), peakMiB: float64(peak) / (1 << 20), busiestMicros: s.MicrosPerCall(most.time), busiest: most.name,
		failover: failover,
	}
	if r.client.system.forks {
		figures.cpuMicros, figures.peakMiB = 0, 0
	}
	if r.client.payload == writes {
		figures.written = float64(written) / float64(s.Calls()) / float64(r.size)
	}
	return figures, nil
}
