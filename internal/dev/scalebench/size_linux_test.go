package scalebench

import (
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/chaos"
)

var (
	keptDir = flag.String("dir", "", "absolute directory in which BenchmarkSize keeps its cluster, so that a later run can continue")
	steps   = flag.String("steps", "seed,fill,restart,replace,backup,restore,index,verify,list", "steps of BenchmarkSize")

	debugListen = flag.String("debug-listen", "", "address for the Go profiles of one node of BenchmarkSize")
)

const (
	sizeBudget = 1024 * mib
	// sizeRate is the writes per second beside a step.
	sizeRate  = 100
	callLimit = 2 * time.Minute
	stepLimit = time.Hour
	million   = 1_000_000
)

// sizeRun is a run of BenchmarkSize.
type sizeRun struct {
	*nodes
	cfg chaos.ProcessConfig
	// progress is kept in the cluster's directory.
	progress struct {
		Records int
		Indexed bool
	}
	// endedCPU is the CPU time of the nodes and commands that have ended.
	endedCPU time.Duration
}

// BenchmarkSize fills three nodes with more data than fits their memory, and measures what operators do with a cluster.
// It fails if data is lost or a node exceeds its memory budget. At the end, it counts the actors and index entries, and checks
// 2,000 random states. Keys are scattered. Without "seed" in -steps, calls create all actors. CPU time covers all nodes and
// the command.
func BenchmarkSize(b *testing.B) {
	r := startSizeRun(b)
	all := map[string]func(){
		"seed":    r.seedRecords,
		"fill":    r.fillRecords,
		"restart": func() { r.measureUnderLoad("restart a node", r.restartNode) },
		"replace": func() { r.measureUnderLoad("replace a disk", r.replaceDisk) },
		"index":   func() { r.measureUnderLoad("build an index", r.buildIndex) },
		"backup":  func() { r.measureUnderLoad("back up", r.backUp) },
		"restore": r.restore,
		"list":    r.listRecords,
		"verify":  func() { r.measure("verify the records", func() { r.verifyRecords(r.progress.Records) }) },
	}
	for name := range strings.SplitSeq(*steps, ",") {
		step, known := all[name]
		if !known {
			b.Fatalf("unknown step %q", name)
		}
		step()
	}
}

func startSizeRun(b *testing.B) *sizeRun {
	self, err := os.Executable()
	if err != nil {
		b.Fatal(err)
	}
	if *program == "" && *keptDir == "" {
		b.Skip("needs -program or -dir")
	}
	r := &sizeRun{cfg: chaos.ProcessConfig{
		Program: self, Dir: cmp.Or(*keptDir, b.TempDir()), Nodes: 3, Partitions: cluster.DefaultPartitions,
		FlagsOf: sizeFlags,
	}}
	saved, err := os.ReadFile(r.path("progress.json"))
	if err == nil {
		err = json.Unmarshal(saved, &r.progress)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		b.Fatal(err)
	}
	if r.progress.Indexed {
		b.Setenv(indexVariable, "1")
	}
	r.start(b)
	return r
}

func sizeFlags(node int) []string {
	// The default rate would hide what a move costs.
	flags := []string{"--memory", strconv.Itoa(sizeBudget/mib) + "MiB", "--move-rate", "1GiB"}
	if node == 1 && *debugListen != "" {
		flags = append(flags, "--debug-listen", *debugListen)
	}
	return flags
}

func (r *sizeRun) start(b *testing.B) {
	r.nodes = startProcesses(b, r.cfg)
	r.awaitSettled()
	fmt.Printf("The nodes listen at %s.\n", strings.Join(r.Addresses(), ","))
}

func (r *sizeRun) path(names ...string) string {
	return filepath.Join(r.cfg.Dir, filepath.Join(names...))
}

func (r *sizeRun) saveProgress() {
	saved, err := json.Marshal(r.progress)
	r.check(err)
	r.check(os.WriteFile(r.path("progress.json"), saved, 0o600))
}

func (r *sizeRun) awaitSettled() {
	r.until("all nodes to have their replicas and masterships", stepLimit, func() bool {
		return r.Ready(r.b.Context(), "n1") && r.whole() && r.balanced()
	})
}

// measure prints the time of a step, the CPU time of all nodes and commands, and the peak RSS of a node.
func (r *sizeRun) measure(what string, step func()) (wall, cpu time.Duration) {
	const resetPeakRSS = "5"
	for _, name := range r.Nodes() {
		r.check(os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", r.PID(name)), []byte(resetPeakRSS), 0))
	}
	before := r.cpu() + r.endedCPU
	began := time.Now()
	step()
	wall = time.Since(began)
	cpu = r.cpu() + r.endedCPU - before
	var peak int64
	for _, name := range r.Nodes() {
		peak = max(peak, r.usage(name).Peak)
	}
	fmt.Printf("%s: %.1f s, %.1f CPU s, peak RSS %d MiB\n", what, wall.Seconds(), cpu.Seconds(), peak/mib)
	if peak > sizeBudget {
		r.b.Errorf("%s: a node exceeded its memory budget", what)
	}
	return wall, cpu
}

func (r *sizeRun) measureUnderLoad(what string, step func()) {
	counters := r.count(sizeRate)
	r.measure(what, step)
	counters.verify("the step " + strconv.Quote(what))
}

// seedRecords writes all records but the last million directly to the stores of a new cluster.
func (r *sizeRun) seedRecords() {
	if r.progress.Records > 0 || *stored <= million {
		return
	}
	r.progress.Records = *stored - million
	r.seed("record", r.progress.Records, recordKey, recordState)
	r.saveProgress()
}

// fillRecords creates the records that are still missing, a million at a time.
func (r *sizeRun) fillRecords() {
	debug.SetGCPercent(400) // as in "ringmaster bench"
	data := r.path("n1", "data")
	diskAtStart := allocated(data)
	writtenAtStart := r.usage("n1").Written
	for r.progress.Records < *stored {
		from := r.progress.Records
		to := min(from+million, *stored)
		wall, cpu := r.measure(fmt.Sprintf("fill to %d", to), func() { r.createRecords(from, to) })
		r.progress.Records = to
		r.saveProgress()

		count := float64(to - from)
		disk := allocated(data)
		written := r.usage("n1").Written - writtenAtStart
		fmt.Printf("  %.0f actors/s, %.0f µs each; n1 has %d MiB and has written %d MiB, %.1f bytes per byte stored\n",
			count/wall.Seconds(), float64(cpu.Microseconds())/count, disk/mib, written/mib, float64(written)/float64(disk-diskAtStart))
	}
}

// restart stops a node gracefully, starts it, and waits until it is ready.
func (r *sizeRun) restart(name string) {
	r.endedCPU += r.usage(name).CPU
	r.check(r.Stop(r.b.Context(), name))
	r.check(r.Start(r.b.Context(), name))
	r.until(name+" to be ready", stepLimit, func() bool { return r.Ready(r.b.Context(), name) })
}

func (r *sizeRun) restartNode() {
	r.restart("n1")
	r.awaitSettled()
}

func (r *sizeRun) replaceDisk() {
	r.endedCPU += r.usage("n1").CPU
	r.check(r.Kill("n1"))
	r.check(r.Wipe("n1"))
	r.until("the loss to show", stepLimit, func() bool { return !r.whole() })
	r.check(r.Start(r.b.Context(), "n1"))
	r.awaitSettled()
}

// buildIndex rolls out the program with the index, and waits for the build.
func (r *sizeRun) buildIndex() {
	r.progress.Indexed = true
	r.saveProgress()
	r.b.Setenv(indexVariable, "1")
	for _, name := range r.Nodes() {
		r.restart(name)
	}
	c := r.dial()
	defer c.Close()
	r.until("the index", stepLimit, func() bool {
		indexes, err := c.Indexes(r.b.Context(), "record")
		return err == nil && len(indexes) == 1 && indexes[0].State == "ready"
	})
}

func (r *sizeRun) backUp() {
	r.check(os.RemoveAll(r.path("backup")))
	r.command("backup", "create", r.path("backup"), "--rate", "0", "--verify")
}

// restore replaces the cluster, so that the disk needs room for only one. It has no load, because a cluster
// serves no clients during a restore.
func (r *sizeRun) restore() {
	_, err := os.Stat(r.path("backup")) // only a verified backup gets this name
	r.check(err)
	r.check(r.Close())
	for _, name := range r.Nodes() {
		r.check(r.Wipe(name))
	}
	r.start(r.b)
	r.measure("restore", func() { r.command("restore", r.path("backup")) })
}

// command runs a command of the program against the cluster.
func (r *sizeRun) command(args ...string) {
	c := exec.CommandContext(r.b.Context(), r.cfg.Program, append(args, "--addr", strings.Join(r.Addresses(), ","))...)
	c.Stdout, c.Stderr = os.Stderr, os.Stderr
	r.check(c.Run())
	r.endedCPU += c.ProcessState.UserTime() + c.ProcessState.SystemTime()
}
