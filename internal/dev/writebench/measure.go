//go:build linux

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// A result has the figures of one run.
type result struct {
	version              string
	perSecond            float64
	p50Millis, p99Millis float64
	// cpuMicros is the CPU time of all nodes per write.
	cpuMicros float64
	// written is the bytes that the worst node wrote per byte of values; 0 without values.
	written float64
	// peakMiB is the most resident memory that any node had.
	peakMiB float64
}

func (r result) String() string {
	return fmt.Sprintf("%.0f/s, p50 %.1f ms, p99 %.1f ms, CPU %.0f µs, written %.2f, peak %.0f MiB",
		r.perSecond, r.p50Millis, r.p99Millis, r.cpuMicros, r.written, r.peakMiB)
}

// measure runs a job on a new cluster, and removes the cluster.
func measure(ctx context.Context, o options, j job) (r result, err error) {
	c, err := newCluster(ctx, o.dir)
	if err != nil {
		return r, err
	}
	defer func() {
		if err != nil {
			err = fmt.Errorf("%w%s", err, c.logTails())
		}
		err = errors.Join(err, c.close())
	}()
	if err := j.client.system.start(ctx, o, c); err != nil {
		return r, fmt.Errorf("start %s: %w", j.client.system.name, err)
	}

	l := newLoad(o.keys, j)
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	ended := make(chan error, 1)
	go func() {
		err := j.client.write(ctx, c.addresses, l.callers)
		fail(err)
		ended <- err
	}()
	used, err := observe(ctx, o, c, l)
	l.phase.Store(stopped)
	if err = cmp.Or(<-ended, err); err != nil {
		return r, err
	}

	took := l.latencies()
	if len(took) == 0 {
		return r, errors.New("no write ended during the measurement: increase -duration")
	}
	writes := float64(len(took))
	r = result{
		version:   c.version,
		perSecond: writes / used.period.Seconds(),
		p50Millis: percentile(took, 50).Seconds() * 1000,
		p99Millis: percentile(took, 99).Seconds() * 1000,
		cpuMicros: float64(used.cpu.Microseconds()) / writes,
		peakMiB:   float64(used.peak) / (1 << 20),
	}
	if !j.client.counts {
		r.written = float64(used.written) / writes / float64(j.valueBytes)
	}
	return r, nil
}

// A cost is what a cluster used in a period: the CPU time of all nodes, and the bytes of the worst.
type cost struct {
	period, cpu   time.Duration
	written, peak int64
}

// observe lets the load warm up, and then records its writes and their cost.
func observe(ctx context.Context, o options, c *cluster, l *load) (cost, error) {
	if err := sched.Sleep(ctx, o.warmup); err != nil {
		return cost{}, err
	}
	before, err := c.usage()
	if err != nil {
		return cost{}, err
	}
	began := time.Now()
	l.phase.Store(measuring)
	if err := sched.Sleep(ctx, o.duration); err != nil {
		return cost{}, err
	}
	l.phase.Store(stopped)
	used := cost{period: time.Since(began)}
	after, err := c.usage()
	for i, u := range after {
		used.cpu += u.cpu - before[i].cpu
		used.written = max(used.written, u.written-before[i].written)
		used.peak = max(used.peak, u.peak)
	}
	return used, err
}

func percentile[T cmp.Ordered](all []T, p int) T {
	slices.Sort(all)
	return all[(len(all)*p+99)/100-1]
}
