package metrics

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/runlist"
)

const (
	// runsMax limits the index entries that a scrape reads for one series.
	runsMax = 1000
	// runsMaxLag lets any replica answer, so that a failover leaves no gap.
	runsMaxLag = 10 * time.Second
)

// runsCollector counts the runs of workflows that may need an operator. It reads only their index.
type runsCollector struct {
	kinds     []string
	directory actors.Directory
	runs      *prometheus.Desc
}

func newRunsCollector(cfg *Config) *runsCollector {
	c := &runsCollector{
		directory: cfg.Directory,
		runs: desc("workflow_runs",
			"Runs that are parked or compensating, counted up to 1,000; the same on every node that has the workflow.", "kind", "status"),
	}
	for _, b := range cfg.Behaviors {
		if runlist.IsWorkflow(b) {
			c.kinds = append(c.kinds, b.Kind())
		}
	}
	return c
}

// Describe implements prometheus.Collector.
func (c *runsCollector) Describe(ch chan<- *prometheus.Desc) { ch <- c.runs }

// Collect implements prometheus.Collector.
func (c *runsCollector) Collect(ch chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	var lookups sync.WaitGroup
	for _, kind := range c.kinds {
		for _, status := range []string{workflow.StatusParked, workflow.StatusCompensating} {
			lookups.Go(func() {
				page, err := c.directory.ListActors(ctx,
					actors.ListQuery{Kind: kind, Where: runlist.Where(status), Limit: runsMax, MaxLag: runsMaxLag})
				if err == nil { // a gap is more accurate than 0
					ch <- gaugeOf(c.runs, float64(len(page.Actors)), kind, status)
				}
			})
		}
	}
	lookups.Wait()
}
