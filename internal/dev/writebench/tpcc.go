//go:build linux

package main

import (
	"context"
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

// compareTPCC prints the table of the finished runs.
func compareTPCC(ctx context.Context, o options) error {
	var ours []*side
	for _, layout := range o.tpcc {
		ours = append(ours, &side{label: layout.String(), system: busyRingmaster, measure: tpccOnRingmaster(layout)})
	}
	theirs := &side{label: postgres.name, system: roomyPostgres, measure: tpccOnPostgres}
	order := slices.Clone(ours)
	if !o.alone {
		order = append(order, theirs)
	}
	defer printTPCC(os.Stdout, o, ours, theirs)
	return measureSides(ctx, o, order)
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

func printTPCC(w io.Writer, o options, ours []*side, theirs *side) {
	fmt.Fprintf(w, "Medians and ranges of %d × %v after a warm-up of %v, with %d warehouses, %d terminals and %d cores.\n",
		o.runs, o.duration, o.warmup, tpcc.Warehouses, tpcc.Terminals, runtime.NumCPU())
	fmt.Fprintln(w, "The rates count all five transactions. They are not TPC-C results.")
	if len(o.nodeFlags) > 0 {
		fmt.Fprintf(w, "Ringmaster runs with `%s`.\n", strings.Join(o.nodeFlags, " "))
	}
	fmt.Fprintf(w, "\n| layout | per second | %s, per second | ratio | CPU, µs |\n", theirs.product())
	fmt.Fprintln(w, "|---|---:|---:|---:|---:|")
	for _, s := range ours {
		if len(s.runs) > 0 {
			fmt.Fprintf(w, "| `%s` | %s |\n", s.label, s.beside(theirs))
		}
	}
}
