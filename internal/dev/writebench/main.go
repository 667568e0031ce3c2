//go:build linux

// Writebench compares Ringmaster with etcd, PostgreSQL, Restate, Proto.Actor and Centrifuge: durable writes, reads, transfers,
// workflows, broadcasts and slow handlers. It also measures what an archive costs. It prints the tables behind docs/scale.md.
// Each run starts a new cluster of three processes. Run it with "make writebench". With -effects, or as "make effectbench", it
// prices each effect of a turn instead, beside PostgreSQL and JetStream. With -savina, or as "make savinabench", it runs the
// programs of examples/savina with and without a tag, beside Proto.Actor's package remote, which stores nothing. With -tpcc, or as
// "make tpccbench", it runs the transactions of TPC-C in three layouts of actors, beside PostgreSQL. With -ycsb, or as
// "make ycsbbench", it runs the core workloads of YCSB beside PostgreSQL.
//
// The comparison takes about 15 minutes. By default, a run lasts 4 s after a warm-up of 2 s. The systems take turns, and each
// ratio divides the rates of one round. Values are new random text, so compression doesn't help. Except in the routed rows, two
// thirds of the gRPC and HTTP calls take an extra hop to their master. The worker's row includes the warm-up of Node.js.
// Bytes written are those that the kernel counts. They include each value's key, request number and reply in the log, and the
// actor's row. Each fsync also writes its last page again, which dominates with a lone caller.
//
// The effects take about five minutes. Each load runs for 2 s after a warm-up of 0.5 s, and work that it leaves behind can slow
// the next one. PostgreSQL gets prepared statements, and JetStream has "sync_interval: always".
//
// Install PostgreSQL's server programs for the effects, TPC-C, YCSB and the postgres rows, redis-server for Centrifuge, and
// restate-server (npm: @restatedev/restate-server) for Restate. The Makefile builds the other servers.
//
// To measure another load, name a client, a size and the callers. ARGS=-help lists the clients:
//
//	make writebench ARGS='-rows go/4KiB/256,workflow/10/64 -runs 1'
//	make writebench ARGS='-rows ask/64/256,protoactor-ask/64/256'
//	make effectbench ARGS='-effects plain,lookup -alone -node-flags "--partitions 2048"'
//	make savinabench ARGS='-savina skynet:1000000 -runs 1'
//	make tpccbench ARGS='-tpcc tag,rows -alone'
//	make ycsbbench ARGS='-ycsb a,e'
//
// It is a module of its own, so that Ringmaster depends on neither etcd's client nor Proto.Actor's cluster.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ringmaster/ringmaster/internal/dev/writebench/tpcc"
	"github.com/ringmaster/ringmaster/internal/dev/writebench/ycsb"
)

// defaultRows are those of docs/scale.md.
const defaultRows = "go/64/1,go/64/256,go/64/1024,go/4KiB/256,go/64KiB/64,read/64/256," +
	"grpc/64/256,typed/64/256,stream/64/256,routed/64/256,batch/64/256,routed-batch/64/256," +
	"transfer/10000/1,transfer/10000/256,transfer/100/256,one-receiver/10000/256," +
	"counter/0/256,workflow/3/1,workflow/3/256,worker/3/256,busy/1000/64"

// options are the values of the flags.
type options struct {
	rows              string
	effects           []effect
	savina            []savinaJob
	tpcc              []tpcc.Layout
	ycsb              []ycsb.Workload
	runs, keys, cores int
	warmup, duration  time.Duration
	alone             bool
	dir               string
	regions           roundTrips
	// The servers, and the program with Restate's handlers.
	program, etcd, restate, restateHandler, weed, postgres, centrifuge, redis, nats string
	nodeFlags                                                                       []string
}

func main() {
	// The program also serves the slow handler, as a node of Ringmaster or a member of Proto.Actor.
	switch args := os.Args[1:]; {
	case len(args) > 0 && args[0] == "node":
		busyNode()
	case len(args) > 1 && args[0] == "member":
		protoactorMember(args[1], args[2:])
	case len(args) > 1 && args[0] == "remote":
		remoteMember(args[1], args[2:])
	case len(args) > 1 && args[0] == "crowd":
		crowdPart(args[1], args[2:])
	default:
		if err := compare(); err != nil {
			fmt.Fprintln(os.Stderr, "writebench:", err)
			os.Exit(1)
		}
	}
}

func parseFlags() (options, error) {
	self, err := os.Executable()
	bin := filepath.Dir(self)
	var o options
	flag.StringVar(&o.rows, "rows", defaultRows, "rows as CLIENT/SIZE/CALLERS, separated by commas. SIZE is the bytes of a value,\n"+
		"the number of accounts or members, the steps of a workflow, or the microseconds of a busy handler. The clients are\n"+
		strings.Join(slices.Sorted(maps.Keys(clients)), ", "))
	flag.Func("effects", "instead of rows, price these `effects`, separated by commas, or all:\n"+strings.Join(effectNames(), ", "),
		func(s string) (err error) {
			o.effects, err = parseEffects(s)
			return err
		})
	flag.Func("savina", "instead of rows, run these `programs` as NAME or NAME:SIZE, separated by commas, or all:\n"+
		strings.Join(savinaNames(), ", "), func(s string) (err error) {
		o.savina, err = parseSavina(s)
		return err
	})
	flag.Func("tpcc", "instead of rows, run TPC-C's transactions in these `layouts`, separated by commas, or all:\nwhole, tag, rows",
		func(s string) (err error) {
			o.tpcc, err = parseLayouts(s)
			return err
		})
	flag.Func("ycsb", "instead of rows, run these `workloads` of YCSB, from a to f and separated by commas, or all",
		func(s string) (err error) {
			o.ycsb, err = parseWorkloads(s)
			return err
		})
	flag.IntVar(&o.runs, "runs", 3, "runs of which the median is reported")
	flag.IntVar(&o.keys, "keys", 10_000, "keys that the callers use")
	flag.IntVar(&o.cores, "cores", 0, "configure Ringmaster's nodes for this many cores, and extrapolate their ceiling; implies -alone")
	flag.DurationVar(&o.warmup, "warmup", 2*time.Second, "time under load before a measurement")
	flag.DurationVar(&o.duration, "duration", 4*time.Second, "length of a measurement")
	flag.BoolVar(&o.alone, "alone", false, "measure only the rows, not what they are compared with")
	flag.StringVar(&o.dir, "dir", bin, "directory on the disk to measure")
	flag.StringVar(&o.program, "program", filepath.Join(bin, "ringmaster"), "Ringmaster's program")
	flag.StringVar(&o.etcd, "etcd", filepath.Join(bin, "etcd"), "etcd's server")
	flag.StringVar(&o.restate, "restate", "restate-server", "Restate's server; without it, its rows are skipped")
	flag.StringVar(&o.restateHandler, "restate-handler", filepath.Join(bin, "restate-handlers"), "the counter and the workflow for Restate")
	flag.StringVar(&o.centrifuge, "centrifuge", filepath.Join(bin, "centrifuge"), "the node of Centrifuge")
	flag.StringVar(&o.redis, "redis", "redis-server", "Redis's server, for Centrifuge")
	flag.StringVar(&o.nats, "nats", filepath.Join(bin, "nats-server"), "the server of NATS, 2.10 or later")
	flag.StringVar(&o.weed, "weed", "weed", "SeaweedFS's program, for the client archived; .ci/weed prints its path")
	flag.StringVar(&o.postgres, "postgres", "", "directory of PostgreSQL's programs, as 'pg_config --bindir' prints it")
	flag.Func("node-flags", "`flags` for Ringmaster's nodes, such as \"--memory 512MiB\"", func(s string) error {
		o.nodeFlags = append(o.nodeFlags, strings.Fields(s)...)
		return nil
	})
	flag.Func("regions", "`round trips` from n1 to n2, n1 to n3 and n2 to n3, such as 2ms,30ms,80ms; Ringmaster then also loses n1",
		func(s string) (err error) {
			o.regions, err = parseRoundTrips(s)
			return err
		})
	flag.Parse()
	switch {
	case flag.NArg() > 0:
		return o, fmt.Errorf("unexpected argument %q: select rows with -rows, and quote the value of -node-flags", flag.Arg(0))
	case o.runs < 1 || o.keys < 1 || o.duration <= 0:
		return o, errors.New("-runs, -keys and -duration must be positive")
	case o.effects != nil && (o.keys != tallies || o.cores > 0 || o.regions != nil):
		return o, errors.New("-effects works without -keys, -cores and -regions")
	case o.savina != nil && (o.effects != nil || o.cores > 0 || o.regions != nil):
		return o, errors.New("-savina works without -effects, -cores and -regions")
	case o.tpcc != nil && (o.effects != nil || o.savina != nil || o.cores > 0 || o.regions != nil):
		return o, errors.New("-tpcc works without -effects, -savina, -cores and -regions")
	case o.ycsb != nil && (o.effects != nil || o.savina != nil || o.tpcc != nil || o.keys != tallies || o.cores > 0 || o.regions != nil):
		return o, errors.New("-ycsb works without -effects, -savina, -tpcc, -keys, -cores and -regions")
	case o.cores > 0 && o.duration%time.Second != 0:
		return o, errors.New("with -cores, -duration must be whole seconds")
	}
	return o, errors.Join(err, checkDisk(o.dir))
}

// checkDisk rejects a directory in which an fsync costs nothing.
func checkDisk(dir string) error {
	var fs unix.Statfs_t
	if err := unix.Statfs(dir, &fs); err != nil {
		return fmt.Errorf("-dir %s: %w", dir, err)
	}
	if fs.Type == unix.TMPFS_MAGIC {
		return fmt.Errorf("%s is in memory: name a directory on a disk with -dir", dir)
	}
	return nil
}

func compare() error {
	o, err := parseFlags()
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	if o.effects != nil {
		return priceEffects(ctx, o)
	}
	if o.savina != nil {
		return compareSavina(ctx, o)
	}
	if o.tpcc != nil {
		return compareTPCC(ctx, o)
	}
	if o.ycsb != nil {
		return compareYCSB(ctx, o)
	}
	rows, err := parseRows(o.rows, o.alone || o.cores > 0)
	if err != nil {
		return err
	}
	if _, err := exec.LookPath(o.restate); err != nil {
		rows = slices.DeleteFunc(rows, func(r row) bool {
			if r.base.client == nil || r.base.client.system != restate {
				return false
			}
			fmt.Fprintf(os.Stderr, "skipping %v: %v. Install Restate's server, or name it with -restate.\n", r.job, err)
			return true
		})
	}
	debug.SetGCPercent(400) // as in "ringmaster bench"
	measured, err := measureAll(ctx, o, jobsOf(rows))
	printTables(os.Stdout, o, rows, measured)
	return err
}

var errInterrupted = errors.New("interrupted: the tables have only the finished runs")

// measureAll runs each job once per round. Only one cluster is up at a time, because an idle one
// uses the processors, too. A failed run does not stop the others.
func measureAll(ctx context.Context, o options, jobs []job) (results, error) {
	measured := results{}
	var errs []error
	for round := 1; round <= o.runs; round++ {
		for _, j := range jobs {
			began := time.Now()
			var r result
			err := withCluster(ctx, o, j.client.system, func(c *cluster) (err error) {
				r, err = measure(ctx, o, j, c)
				return err
			})
			switch {
			case ctx.Err() != nil:
				return measured, errInterrupted
			case err != nil:
				fmt.Fprintf(os.Stderr, "run %d of %d, %v: %v\n", round, o.runs, j, err)
				errs = append(errs, fmt.Errorf("run %d of %v failed, and is missing from the tables", round, j))
			default:
				fmt.Fprintf(os.Stderr, "run %d of %d, %v, in %.0f s: %v\n", round, o.runs, j, time.Since(began).Seconds(), r)
				r.round = round
				measured[j] = append(measured[j], r)
			}
		}
		// The systems take turns going first, so that a drift of the machine's speed favors neither.
		slices.Reverse(jobs)
	}
	return measured, errors.Join(errs...)
}
