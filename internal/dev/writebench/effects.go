//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
)

// This file runs the series of -effects, which prices each effect of a turn. A cluster serves all loads of a round.

// A pricer measures an effect on a running cluster.
type pricer func(effect) (result, error)

// A contender is a system with loads for some effects.
type contender struct {
	system  *system
	has     func(effect) bool
	prepare func(*run, options) (pricer, error)
}

// contenders starts with Ringmaster. At most one of the others has each effect.
var contenders = []contender{
	{busyRingmaster, func(effect) bool { return true }, priceOnRingmaster},
	{postgres, func(e effect) bool { return effectStatements[e.name] != "" }, priceOnPostgres},
	{jetStream, func(e effect) bool { return e.name == "sends" }, priceOnJetStream},
}

type priced struct {
	system *system
	effect string
}

// prices has the finished runs of each effect on each system.
type prices map[priced][]result

func effectNames() (names []string) {
	for _, e := range effects {
		names = append(names, e.name)
	}
	return names
}

func parseEffects(list string) ([]effect, error) {
	if list == "all" {
		return effects, nil
	}
	names := strings.Split(list, ",")
	for _, name := range names {
		if !slices.Contains(effectNames(), name) {
			return nil, fmt.Errorf("unknown effect %q", name)
		}
	}
	return slices.DeleteFunc(slices.Clone(effects), func(e effect) bool { return !slices.Contains(names, e.name) }), nil
}

// priceEffects prints the table of the finished runs. A failed run does not stop the others.
func priceEffects(ctx context.Context, o options) error {
	order := slices.Clone(contenders)
	if o.alone {
		order = order[:1]
	}
	measured := prices{}
	defer measured.print(os.Stdout, o)
	var errs []error
	for round := 1; round <= o.runs; round++ {
		for _, c := range order {
			err := measured.add(ctx, o, c, round)
			if ctx.Err() != nil {
				return errInterrupted
			}
			if err != nil {
				errs = append(errs, fmt.Errorf("run %d of %s: %w", round, c.system.name, err))
			}
		}
		slices.Reverse(order) // as in measureAll
	}
	return errors.Join(errs...)
}

// add measures a contender's effects on a new cluster.
func (p prices) add(ctx context.Context, o options, who contender, round int) error {
	if !slices.ContainsFunc(o.effects, who.has) {
		return nil
	}
	return withCluster(ctx, o, who.system, func(c *cluster) error {
		ctx, fail := context.WithCancelCause(ctx)
		r := &run{addresses: c.addresses, cluster: c, ctx: ctx, fail: fail}
		defer r.close()
		price, err := who.prepare(r, o)
		if err != nil {
			return err
		}
		for _, e := range o.effects {
			if !who.has(e) {
				continue
			}
			figures, err := price(e)
			if err != nil {
				return fmt.Errorf("%s: %w", e.name, err)
			}
			fmt.Fprintf(os.Stderr, "run %d of %d, %s on %s: %.0f/s\n", round, o.runs, e.name, who.system.name, figures.perSecond)
			figures.round, figures.version = round, c.version
			key := priced{who.system, e.name}
			p[key] = append(p[key], figures)
		}
		return context.Cause(ctx)
	})
}

func (p prices) print(w io.Writer, o options) {
	printMethod(w, o)
	fmt.Fprintln(w, "\n| load | what is counted | per second | times `plain` | CPU, µs | bystander, ms | beside it, per second | ratio |")
	fmt.Fprintln(w, "|---|---|---:|---:|---:|---:|---|---:|")
	plain := p[priced{busyRingmaster, "plain"}]
	for _, e := range o.effects {
		ours := p[priced{busyRingmaster, e.name}]
		if len(ours) == 0 {
			continue
		}
		beside := "|"
		for _, other := range contenders[1:] {
			if theirs := p[priced{other.system, e.name}]; len(theirs) > 0 {
				beside = fmt.Sprintf("%s %s: %s | %s",
					other.system.name, theirs[0].version, spread(ratesOf(theirs), 3, ""), spread(ratios(ours, theirs), 2, ""))
			}
		}
		middle := median(ours)
		fmt.Fprintf(w, "| `%s` | %s | %s | %s | %s | %s | %s |\n", e.name, e.label, spread(ratesOf(ours), 3, ""),
			spread(ratios(ours, plain), 2, ""), rounded(middle.cpuMicros, 2), rounded(middle.p50Millis, 2), beside)
	}
}
