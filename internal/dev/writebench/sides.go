//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
)

// A side is one system under one load of a published benchmark, with its finished runs.
type side struct {
	label   string
	system  *system
	measure func(context.Context, options, *cluster) (result, error)
	runs    []result
}

// measureSides runs each side once per round, on a new cluster. A failed run does not stop the others.
func measureSides(ctx context.Context, o options, sides []*side) error {
	order := slices.Clone(sides)
	var errs []error
	for round := 1; round <= o.runs; round++ {
		for _, s := range order {
			err := withCluster(ctx, o, s.system, func(c *cluster) error { return s.add(ctx, o, c, round) })
			if ctx.Err() != nil {
				return errInterrupted
			}
			if err != nil {
				errs = append(errs, fmt.Errorf("run %d of %s: %w", round, s.label, err))
			}
		}
		slices.Reverse(order) // as in measureAll
	}
	return errors.Join(errs...)
}

func (s *side) add(ctx context.Context, o options, c *cluster, round int) error {
	figures, err := s.measure(ctx, o, c)
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "run %d of %d, %s: %.0f/s\n", round, o.runs, s.label, figures.perSecond)
	figures.round, figures.version = round, c.version
	s.runs = append(s.runs, figures)
	return nil
}

// product names the side's system, with its version once a run has finished.
func (s *side) product() string {
	if len(s.runs) == 0 {
		return s.system.name
	}
	return s.system.name + " " + s.runs[0].version
}

// beside returns the cells of a table's row: both rates, their ratio, and the CPU time of this side.
func (s *side) beside(theirs *side) string {
	return fmt.Sprintf("%s | %s | %s | %s", spread(ratesOf(s.runs), 3, ""), spread(ratesOf(theirs.runs), 3, ""),
		spread(ratios(s.runs, theirs.runs), 2, ""), rounded(median(s.runs).cpuMicros, 2))
}
