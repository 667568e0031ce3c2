package life

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// This file decides whether the amounts of a soak level off.

// A trend has one amount after each step.
type trend struct {
	name string
	// noise is a growth that means nothing, however small the amounts are.
	noise   float64
	amounts []float64
}

// growthMax is the share by which the last third may exceed the second. A steady leak from zero gives two thirds.
const growthMax = 0.1

// thirds returns the mean of each third. A mean evens out sweeps and compactions.
func (t *trend) thirds() (means [3]float64) {
	for i := range means {
		part := t.amounts[i*len(t.amounts)/3 : (i+1)*len(t.amounts)/3]
		for _, amount := range part {
			means[i] += amount / float64(len(part))
		}
	}
	return means
}

// check ignores the first third, in which caches and retention periods fill.
func (t *trend) check() error {
	means := t.thirds()
	if means[2]-means[1] > max(growthMax*means[1], t.noise) {
		return fmt.Errorf("flat: %s: still growing: %.0f", t.name, t.amounts)
	}
	return nil
}

type trends []*trend

func (all *trends) add(name string, noise, amount float64) {
	for _, t := range *all {
		if t.name == name {
			t.amounts = append(t.amounts, amount)
			return
		}
	}
	*all = append(*all, &trend{name: name, noise: noise, amounts: []float64{amount}})
}

func (all *trends) check() (err error) {
	for _, t := range *all {
		err = errors.Join(err, t.check())
	}
	return err
}

func (all *trends) newest() string {
	var parts []string
	for _, t := range *all {
		parts = append(parts, fmt.Sprintf("%s %.0f", t.name, t.amounts[len(t.amounts)-1]))
	}
	return strings.Join(parts, ", ")
}

func (all *trends) report() string {
	text := "the mean of each third, and the peak:\n"
	for _, t := range *all {
		text += fmt.Sprintf("  %-12s %8.1f %8.1f\n", t.name, t.thirds(), slices.Max(t.amounts))
	}
	return text
}

// A pace has the total of operations after each step.
type pace []int

// scale returns what an amount would be if the newest steps had been as fast as the first. It suits rows that live for so many steps:
// their number follows the rate of the workload, and the rate follows the other load of the machine.
func (p pace) scale(amount uint64, steps int) float64 {
	steps = min(steps, len(p))
	recent := p[len(p)-1]
	if steps < len(p) {
		recent -= p[len(p)-1-steps]
	}
	return float64(amount) * float64(steps*p[0]) / float64(recent)
}

func TestPaceTellsLeaksFromChangesOfRate(t *testing.T) {
	const life = 5
	cases := map[string]struct {
		rate  func(step int) int
		leaks bool
	}{
		"faster":            {func(step int) int { return 1000 + 20*step }, false},
		"suddenly faster":   {func(step int) int { return 1000 + 300*(step/17) }, false},
		"leak while slower": {func(step int) int { return 1000 - 20*step }, true},
	}
	for name, c := range cases {
		var all trends
		var operations pace
		var total, stored int
		for step := range 26 {
			total += c.rate(step)
			stored += c.rate(step)
			if step >= life {
				stored -= c.rate(step - life)
			}
			if c.leaks {
				stored += c.rate(step) / 10
			}
			operations = append(operations, total)
			all.add(name, 2, operations.scale(uint64(stored), life))
		}
		if err := all.check(); (err != nil) != c.leaks {
			t.Errorf("%s: got the error %v, want a leak: %t", name, err, c.leaks)
		}
	}
}

func TestTrendsTellLeaksFromLevels(t *testing.T) {
	cases := map[string]struct {
		amount func(step int) int
		leaks  bool
	}{
		"constant":              {func(int) int { return 100 }, false},
		"retention that fills":  {func(step int) int { return 100 * min(step, 6) }, false},
		"periodic sweep":        {func(step int) int { return 400 + 100*(step%2) }, false},
		"noise of a few":        {func(step int) int { return step / 10 }, false},
		"steady leak":           {func(step int) int { return step }, true},
		"leak above a level":    {func(step int) int { return 100 + 2*step }, true},
		"leak between sweeps":   {func(step int) int { return 400 + 100*(step%2) + 10*step }, true},
		"leak that starts late": {func(step int) int { return 100 + 10*max(step-18, 0) }, true},
	}
	for name, c := range cases {
		var all trends
		for step := range 26 {
			all.add(name, 2, float64(c.amount(step)))
		}
		if err := all.check(); (err != nil) != c.leaks {
			t.Errorf("%s: got the error %v, want a leak: %t", name, err, c.leaks)
		}
	}
}
