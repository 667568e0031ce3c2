// Command mutants lists the small changes of source files that no test notices.
//
//	go run ./internal/dev/mutants -tests './actors/replica/...' actors/replica/internal/master/asks.go
//
// A mutant makes a condition or one of its terms constant, or drops a statement. Compiling the engine for each would take
// hours. So all mutants are compiled in at once, and an environment variable enables one. A first run of each test records which mutants
// would have made a difference. Only those tests run for a mutant.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/signal"
	"slices"
	"strings"
	"time"
)

type options struct {
	files                 []string
	packages, run, record string
	budget                time.Duration
	sample                int
	seed                  uint64
}

func main() {
	var o options
	flag.StringVar(&o.packages, "tests", "./actors/...", "the `packages` whose tests run, separated by spaces")
	flag.StringVar(&o.run, "run", ".", "run only the tests that match this `pattern`")
	flag.StringVar(&o.record, "record", os.DevNull, "add killed mutants to this `file`, and skip those that it has")
	flag.DurationVar(&o.budget, "budget", time.Second, "the CPU time for the tests of one mutant")
	flag.IntVar(&o.sample, "sample", 0, "try this many random mutants instead of all")
	flag.Uint64Var(&o.seed, "seed", 1, "the seed of -sample")
	flag.Parse()
	o.files = slices.DeleteFunc(flag.Args(), func(name string) bool { return strings.HasSuffix(name, "_test.go") })
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, o, os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "mutants:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options, out io.Writer) error {
	if len(o.files) == 0 {
		return errors.New("name the source files to change")
	}
	dir, err := os.MkdirTemp("", "mutants")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	mutants, overlay, err := writeOverlay(dir, o.files)
	if err != nil {
		return err
	}
	if o.sample > 0 {
		rand.New(rand.NewPCG(o.seed, 0)).Shuffle(len(mutants), func(i, j int) { mutants[i], mutants[j] = mutants[j], mutants[i] })
		mutants = mutants[:min(o.sample, len(mutants))]
	}
	s := &suite{dir: dir, budget: o.budget, out: out}
	if err := s.load(ctx, overlay, strings.Fields(o.packages), o.run); err != nil {
		return err
	}
	if len(s.tests) == 0 {
		return errors.New("no passing test reaches these files; check -tests and -run")
	}
	return tryAll(ctx, s, mutants, o.record)
}

// tryAll prints the survivors.
func tryAll(ctx context.Context, s *suite, mutants []mutant, recordFile string) error {
	record, err := os.OpenFile(recordFile, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer record.Close()
	earlier, err := io.ReadAll(record)
	if err != nil {
		return err
	}
	survivors := 0
	for _, m := range mutants {
		if strings.Contains(string(earlier), m.key()+"\t") {
			continue
		}
		killer, passed, reaching := s.try(ctx, m)
		// An interrupted test looks like a failed one.
		if err := ctx.Err(); err != nil {
			return err
		}
		if killer != nil {
			fmt.Fprintf(record, "%s\t%s\n", m.key(), killer.name)
			continue
		}
		survivors++
		fmt.Fprintf(s.out, "%s:%d: %s (ran %d of %d tests)\n", m.file, m.line, m.change, passed, reaching)
	}
	fmt.Fprintf(s.out, "%d of %d mutants survive\n", survivors, len(mutants))
	return nil
}
