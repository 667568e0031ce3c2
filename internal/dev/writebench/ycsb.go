//go:build linux

package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/ringmaster/ringmaster/internal/dev/writebench/ycsb"
)

// This file runs the series of -ycsb: the workloads of package ycsb on Ringmaster, and on PostgreSQL.

const ycsbCallers = 256

func parseWorkloads(list string) (workloads []ycsb.Workload, err error) {
	if list == "all" {
		return ycsb.Workloads, nil
	}
	for name := range strings.SplitSeq(list, ",") {
		i := slices.IndexFunc(ycsb.Workloads, func(w ycsb.Workload) bool { return strings.EqualFold(w.Name, name) })
		if i < 0 {
			return nil, fmt.Errorf("unknown workload %q", name)
		}
		workloads = append(workloads, ycsb.Workloads[i])
	}
	return workloads, nil
}

// compareYCSB prints the table of the finished runs.
func compareYCSB(ctx context.Context, o options) error {
	o.keys = ycsb.Records
	var ours, theirs, order []*side
	for i, w := range o.ycsb {
		ours = append(ours, &side{label: w.Name, system: busyRingmaster, measure: ycsbOnRingmaster(w)})
		theirs = append(theirs, &side{label: w.Name + " on " + postgres.name, system: roomyPostgres, measure: ycsbOnPostgres(w)})
		order = append(order, ours[i])
		if !o.alone {
			order = append(order, theirs[i])
		}
	}
	defer printYCSB(os.Stdout, o, ours, theirs)
	return measureSides(ctx, o, order)
}

func ycsbOnRingmaster(w ycsb.Workload) func(context.Context, options, *cluster) (result, error) {
	start := func(r *run) error {
		conn, err := dialGo(r)
		if err != nil {
			return err
		}
		table := ycsb.NewTable(conn)
		if err := r.fill(func(ctx context.Context, _ int) error { return table.Insert(ctx) }); err != nil {
			return fmt.Errorf("fill the table: %w", err)
		}
		r.verify = func() error { return table.Verify(r.ctx) }
		r.startBlocking(func(ctx context.Context, _ int) error { return table.Do(ctx, w) })
		return nil
	}
	j := job{client: &client{system: busyRingmaster, start: start}, callers: ycsbCallers}
	return func(ctx context.Context, o options, c *cluster) (result, error) { return measure(ctx, o, j, c) }
}

func ycsbOnPostgres(w ycsb.Workload) func(context.Context, options, *cluster) (result, error) {
	return func(ctx context.Context, o options, c *cluster) (result, error) {
		conn, err := pgx.Connect(ctx, postgresURL(c.addresses[0]))
		if err != nil {
			return result{}, err
		}
		defer func() { _ = conn.Close(ctx) }()
		if err := fillPostgres(ctx, conn, ycsb.Schema()); err != nil {
			return result{}, err
		}
		bench := pgbenchRun{connections: readingConnections}
		if w.WritesOften() {
			bench.connections = postgresConnections
		}
		for _, s := range w.Scripts() {
			if err := bench.addScript(c, s.Name, s.Text, s.Percent); err != nil {
				return result{}, err
			}
		}
		return bench.measureWarm(ctx, o, c)
	}
}

func printYCSB(w io.Writer, o options, ours, theirs []*side) {
	printMethod(w, o)
	fmt.Fprintf(w, "\n| workload | operations | per second | %s, per second | ratio | CPU, µs |\n", theirs[0].product())
	fmt.Fprintln(w, "|---|---|---:|---:|---:|---:|")
	for i, workload := range o.ycsb {
		if len(ours[i].runs) > 0 {
			fmt.Fprintf(w, "| %s | %s | %s |\n", strings.ToUpper(workload.Name), workload.Label, ours[i].beside(theirs[i]))
		}
	}
}
