//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/writebench/tpcc"
)

// This file runs the series of -tpcc: the transactions of package tpcc in each layout, and on PostgreSQL.

// tpccTimeout limits the filling of the tables, and their check.
const tpccTimeout = 10 * time.Minute

func parseLayouts(list string) (layouts []tpcc.Layout, err error) {
	if list == "all" {
		return tpcc.Layouts, nil
	}
	for name := range strings.SplitSeq(list, ",") {
		i := slices.IndexFunc(tpcc.Layouts, func(l tpcc.Layout) bool { return l.String() == name })
		if i < 0 {
			return nil, fmt.Errorf("unknown layout %q", name)
		}
		layouts = append(layouts, tpcc.Layouts[i])
	}
	return layouts, nil
}

// A tpccSide is a layout or PostgreSQL, with its finished runs.
type tpccSide struct {
	label   string
	system  *system
	measure func(context.Context, options, *cluster) (result, error)
	runs    []result
}

// compareTPCC prints the table of the finished runs. Each has a new cluster. A failed run does not stop the others.
func compareTPCC(ctx context.Context, o options) error {
	var ours []*tpccSide
	for _, layout := range o.tpcc {
		ours = append(ours, &tpccSide{label: layout.String(), system: busyRingmaster, measure: tpccOnRingmaster(layout)})
	}
	theirs := &tpccSide{label: postgres.name, system: tpccPostgres, measure: tpccOnPostgres}
	order := slices.Clone(ours)
	if !o.alone {
		order = append(order, theirs)
	}
	defer printTPCC(os.Stdout, o, ours, theirs)
	var errs []error
	for round := 1; round <= o.runs; round++ {
		for _, side := range order {
			err := withCluster(ctx, o, side.system, func(c *cluster) error { return side.add(ctx, o, c, round) })
			if ctx.Err() != nil {
				return errInterrupted
			}
			if err != nil {
				errs = append(errs, fmt.Errorf("run %d of %s: %w", round, side.label, err))
			}
		}
		slices.Reverse(order) // as in measureAll
	}
	return errors.Join(errs...)
}

func (s *tpccSide) add(ctx context.Context, o options, c *cluster, round int) error {
	figures, err := s.measure(ctx, o, c)
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "run %d of %d, %s: %.0f/s, consistent\n", round, o.runs, s.label, figures.perSecond)
	figures.round, figures.version = round, c.version
	s.runs = append(s.runs, figures)
	return nil
}

func tpccOnRingmaster(layout tpcc.Layout) func(context.Context, options, *cluster) (result, error) {
	start := func(r *run) error {
		conn, err := dialGo(r)
		if err != nil {
			return err
		}
		db := &tpcc.Database{Client: conn, Layout: layout}
		limited := func(step func(context.Context) error) error {
			ctx, cancel := context.WithTimeout(r.ctx, tpccTimeout)
			defer cancel()
			return step(ctx)
		}
		if err := limited(db.Populate); err != nil {
			return fmt.Errorf("fill the tables: %w", err)
		}
		r.verify = func() error { return limited(db.Verify) }
		r.startBlocking(db.Transact)
		return nil
	}
	j := job{client: &client{system: busyRingmaster, start: start}, callers: tpcc.Terminals}
	return func(ctx context.Context, o options, c *cluster) (result, error) { return measure(ctx, o, j, c) }
}

func printTPCC(w io.Writer, o options, ours []*tpccSide, theirs *tpccSide) {
	fmt.Fprintf(w, "Medians and ranges of %d × %v after a warm-up of %v, with %d warehouses, %d terminals and %d cores.\n",
		o.runs, o.duration, o.warmup, tpcc.Warehouses, tpcc.Terminals, runtime.NumCPU())
	fmt.Fprintln(w, "The rates count all five transactions. They are not TPC-C results.")
	if len(o.nodeFlags) > 0 {
		fmt.Fprintf(w, "Ringmaster runs with `%s`.\n", strings.Join(o.nodeFlags, " "))
	}
	beside := theirs.label
	if len(theirs.runs) > 0 {
		beside += " " + theirs.runs[0].version
	}
	fmt.Fprintf(w, "\n| layout | per second | %s, per second | ratio | CPU, µs |\n", beside)
	fmt.Fprintln(w, "|---|---:|---:|---:|---:|")
	for _, side := range ours {
		if len(side.runs) > 0 {
			fmt.Fprintf(w, "| `%s` | %s | %s | %s | %s |\n", side.label, spread(ratesOf(side.runs), 3, ""),
				spread(ratesOf(theirs.runs), 3, ""), spread(ratios(side.runs, theirs.runs), 2, ""), rounded(median(side.runs).cpuMicros, 2))
		}
	}
}
