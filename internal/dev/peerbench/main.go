// Peerbench compares Ringmaster with Proto.Actor's virtual actors, which keep no state.
// Both run the same handler on three processes and take turns on the same machine.
//
// It is a module of its own, so that Ringmaster does not depend on Proto.Actor's cluster.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"time"
)

// A system is a running cluster whose actors compute.
type system interface {
	call(ctx context.Context, key string, steps uint64) error
	close()
}

func main() {
	if len(os.Args) > 1 && os.Args[1] == "node" {
		ringmasterNode()
		return
	}
	if len(os.Args) > 1 && os.Args[1] == "member" {
		protoactorMember(os.Args[2:])
		return
	}
	var l load
	handler := flag.Duration("handler", time.Millisecond, "CPU time of the handler")
	runs := flag.Int("runs", 15, "runs of each system")
	flag.IntVar(&l.callers, "callers", 64, "callers, each with its own actor")
	flag.DurationVar(&l.duration, "duration", 5*time.Second, "length of a run")
	flag.Parse()
	l.steps = stepsIn(*handler)
	if err := compare(l, max(*runs, 1)); err != nil {
		fmt.Fprintln(os.Stderr, "peerbench:", err)
		os.Exit(1)
	}
}

func compare(l load, runs int) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	program, err := os.Executable()
	if err != nil {
		return err
	}
	var ratios []float64
	starts := []func(context.Context, string) (system, error){startRingmaster, startProtoactor}
	for run := range runs {
		var rates [2]float64
		// Only one system is up at a time: an idle cluster uses the processors, too. They take turns going first.
		for _, i := range []int{run % 2, 1 - run%2} {
			s, err := starts[i](ctx, program)
			if err == nil {
				rates[i], err = l.measure(ctx, s)
			}
			s.close()
			if err != nil {
				return err
			}
		}
		ratios = append(ratios, rates[0]/rates[1])
		fmt.Printf("Ringmaster %.0f calls/s, Proto.Actor %.0f calls/s, ratio %.2f\n", rates[0], rates[1], rates[0]/rates[1])
	}
	slices.Sort(ratios)
	fmt.Printf("median ratio %.2f\n", ratios[(len(ratios)-1)/2])
	return nil
}
