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
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/examples/savina/programs"
)

// This file runs the series of -savina: the programs of examples/savina, with and without a tag, and on Proto.Actor.

// savinaTimeout limits one run of a program.
const savinaTimeout = 5 * time.Minute

// savinaSizes are the default sizes. Each takes a few seconds at most.
var savinaSizes = map[string]int64{
	"pingpong": 2000, "ring": 4000, "counting": 100_000, "philosophers": 200, "buffer": 200, "skynet": 100_000,
}

// A savinaJob is a program with a size.
type savinaJob struct {
	programs.Program
	size int64
}

func (j savinaJob) String() string { return fmt.Sprintf("%s:%d", j.Name, j.size) }

func savinaNames() (names []string) {
	for _, p := range programs.All {
		names = append(names, p.Name)
	}
	return names
}

func parseSavina(list string) (jobs []savinaJob, err error) {
	if list == "all" {
		list = strings.Join(savinaNames(), ",")
	}
	for text := range strings.SplitSeq(list, ",") {
		name, digits, sized := strings.Cut(text, ":")
		p, found := programs.Named(name)
		if !found {
			return nil, fmt.Errorf("unknown program %q", name)
		}
		size := savinaSizes[name]
		if sized {
			size, err = strconv.ParseInt(digits, 10, 64)
		}
		if err != nil || size < 1 || size > programs.SizeMax {
			return nil, fmt.Errorf("the size of %s must be 1 to %d", name, programs.SizeMax)
		}
		jobs = append(jobs, savinaJob{p, size})
	}
	return jobs, nil
}

// A savinaRunner prepares a run of a job under a new name. The returned function runs it, and checks its result.
type savinaRunner func(j savinaJob, name string) (func(context.Context) error, error)

// A savinaSide is a column of the table.
type savinaSide struct {
	label   string
	system  *system
	connect func(*run) (savinaRunner, error)
}

var (
	savinaSpread = &savinaSide{"Ringmaster", busyRingmaster, savinaOnRingmaster(false)}
	savinaTagged = &savinaSide{"Ringmaster with a tag", busyRingmaster, savinaOnRingmaster(true)}
	savinaRemote = &savinaSide{"Proto.Actor", protoactorRemote, savinaOnProtoactor}
)

func savinaOnRingmaster(tagged bool) func(*run) (savinaRunner, error) {
	return func(r *run) (savinaRunner, error) {
		conn, err := dialGo(r)
		if err != nil {
			return nil, err
		}
		return func(j savinaJob, name string) (_ func(context.Context) error, err error) {
			key := "{" + name + "}"
			if !tagged {
				key, err = keyAcrossNodes(r, name)
			}
			return func(ctx context.Context) error { return j.Run(ctx, conn, key, j.size) }, err
		}, nil
	}
}

// keyAcrossNodes returns a key whose first two actors have different masters. Otherwise, every third ping-pong would be local.
func keyAcrossNodes(r *run, name string) (string, error) {
	partitions, err := partitionsAt(r.ctx, r.addresses[0])
	if err != nil {
		return "", err
	}
	master := func(key string) string { return partitions[ring.Partition("", key, uint32(len(partitions)-1))].Master }
	for i := range 1000 {
		if key := fmt.Sprint(name, "-", i); master(programs.Key(key, 0)) != master(programs.Key(key, 1)) {
			return key, nil
		}
	}
	return "", errors.New("one node has all masters")
}

// savinaResults has the finished runs of each side, by job.
type savinaResults map[*savinaSide]map[string][]result

// compareSavina prints the table of the finished runs. A failed run does not stop the others.
func compareSavina(ctx context.Context, o options) error {
	order := []*savinaSide{savinaSpread, savinaTagged, savinaRemote}
	if o.alone {
		order = order[:2]
	}
	measured := savinaResults{savinaSpread: {}, savinaTagged: {}, savinaRemote: {}}
	defer measured.print(os.Stdout, o)
	var errs []error
	for round := 1; round <= o.runs; round++ {
		for _, side := range order {
			err := withCluster(ctx, o, side.system, func(c *cluster) error { return measured.add(ctx, o, side, c, round) })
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

// add measures all jobs on one cluster.
func (s savinaResults) add(ctx context.Context, o options, side *savinaSide, c *cluster, round int) error {
	ctx, fail := context.WithCancelCause(ctx)
	r := &run{addresses: c.addresses, cluster: c, ctx: ctx, fail: fail}
	defer r.close()
	prepare, err := side.connect(r)
	if err != nil {
		return err
	}
	for i, j := range o.savina {
		var figures result
		_, err := repeatSavina(r, prepare, savinaJob{j.Program, max(1, j.size/10)}, fmt.Sprint("warm", i), o.warmup)
		if err == nil {
			figures, err = repeatSavina(r, prepare, j, fmt.Sprint("run", i), o.duration)
		}
		if err != nil {
			return fmt.Errorf("%v: %w", j, err)
		}
		fmt.Fprintf(os.Stderr, "run %d of %d, %v on %s: %.0f/s\n", round, o.runs, j, side.label, figures.perSecond)
		figures.round = round
		s[side][j.String()] = append(s[side][j.String()], figures)
	}
	return nil
}

// repeatSavina runs a job at least once, and again until some time has passed. Only the runs count, not their preparation.
func repeatSavina(r *run, prepare savinaRunner, j savinaJob, name string, least time.Duration) (result, error) {
	var took, cpu time.Duration
	var units float64
	for i := 0; i == 0 || took < least; i++ {
		runOnce, err := prepare(j, fmt.Sprint(name, ".", i))
		if err != nil {
			return result{}, err
		}
		ctx, cancel := context.WithTimeout(r.ctx, savinaTimeout)
		before, errBefore := r.cluster.usage()
		began := time.Now()
		err = runOnce(ctx)
		took += time.Since(began)
		after, errAfter := r.cluster.usage()
		cancel()
		if err := errors.Join(err, errBefore, errAfter); err != nil {
			return result{}, err
		}
		for node, u := range after {
			cpu += u.CPU - before[node].CPU
		}
		units += float64(j.size * j.Scale)
	}
	return result{perSecond: units / took.Seconds(), cpuMicros: float64(cpu.Microseconds()) / units}, nil
}

func (s savinaResults) print(w io.Writer, o options) {
	fmt.Fprintf(w, "Medians and ranges of %d runs on three nodes and %d cores. Each repeats a program for at least %v.\n",
		o.runs, runtime.NumCPU(), o.duration)
	fmt.Fprintln(w, "Ringmaster syncs every turn to a majority of the disks. Proto.Actor's package remote stores nothing.")
	if len(o.nodeFlags) > 0 {
		fmt.Fprintf(w, "Ringmaster runs with `%s`.\n", strings.Join(o.nodeFlags, " "))
	}
	fmt.Fprintln(w, "\n| program | what is counted | per second | with a tag | gain of the tag | Proto.Actor "+
		"| ratio | ratio with a tag | CPU, µs |")
	fmt.Fprintln(w, "|---|---|---:|---:|---:|---:|---:|---:|---:|")
	for _, j := range o.savina {
		ours := s[savinaSpread][j.String()]
		tagged := s[savinaTagged][j.String()]
		theirs := s[savinaRemote][j.String()]
		cpu := []string{"–", "–", "–"}
		for i, runs := range [][]result{ours, tagged, theirs} {
			if len(runs) > 0 {
				cpu[i] = rounded(median(runs).cpuMicros, 2)
			}
		}
		fmt.Fprintf(w, "| `%v` | %s | %s | %s | %s | %s | %s | %s | %s |\n", j, j.Unit,
			spread(ratesOf(ours), 3, ""), spread(ratesOf(tagged), 3, ""), spread(ratios(tagged, ours), 2, ""),
			spread(ratesOf(theirs), 3, ""), spread(ratios(ours, theirs), 2, ""), spread(ratios(tagged, theirs), 2, ""),
			strings.Join(cpu, " / "))
	}
}
