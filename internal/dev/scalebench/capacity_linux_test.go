package scalebench

import (
	"flag"
	"fmt"
	"io/fs"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/messages"
)

var (
	stored     = flag.Int("actors", 1_000_000, "actors that BenchmarkCapacity and BenchmarkSize store")
	stateBytes = flag.Int("state-bytes", 200, "size of each state in BenchmarkCapacity and BenchmarkSize")
	writeRate  = flag.Int("writes", 5000, "writes per second in BenchmarkCapacity")
)

// BenchmarkCapacity checks the formulas of docs/operating/capacity.md. It starts three nodes with the
// memory budget that they give, creates the actors through calls, and then writes at a fixed rate.
func BenchmarkCapacity(b *testing.B) {
	if *active < 1 || *active > *stored || *stateBytes < 1 || *writeRate < 1 {
		b.Fatal("-active, -state-bytes and -writes must be positive, and -actors at least -active")
	}
	want := workload{
		actors: float64(*stored), active: float64(*active), state: float64(*stateBytes), writes: float64(*writeRate),
	}.estimate()
	n := start(b, cluster.DefaultPartitions, "--memory", fmt.Sprintf("%.0fMiB", want.memory/mib))
	peakDisk := n.watchDisk()
	began := time.Now()
	n.create(*stored, *stateBytes)
	created := time.Since(began)

	l, stop := n.write(*active, *stateBytes, *writeRate)
	before := n.cpu()
	s := l.Measure(*duration)
	cores := (n.cpu() - before).Seconds() / s.Period.Seconds()
	stop()
	n.verifySizes(*stored, *stateBytes)
	var memory int64
	for _, name := range n.Nodes() {
		memory = max(memory, n.usage(name).Peak)
	}

	fmt.Printf("Created %d actors of %d bytes in %.0f s. Then %.0f writes/s to %d of them, p99 %.0f ms.\n\n",
		*stored, *stateBytes, created.Seconds(), s.PerSecond(), *active, s.Millis(99))
	fmt.Printf("| | estimated | measured |\n|---|---:|---:|\n")
	fmt.Printf("| peak RSS of a node | %.0f MiB | %d MiB |\n", want.memory/mib, memory/mib)
	fmt.Printf("| peak size of a data directory | %.0f MiB | %d MiB |\n", want.disk/mib, peakDisk()/mib)
	fmt.Printf("| cores of all nodes | %.2f | %.2f |\n\n", want.cores, cores)
}

// create writes each register once. Unlike fill, it leaves the logs and garbage of real calls.
func (n *nodes) create(count, size int) {
	n.callEach(count, size, func(key int) *messages.Call { return writeCall(key, size, 30*time.Second) })
}

// callEach makes a number of calls of a size, many at a time.
func (n *nodes) callEach(count, size int, call func(i int) *messages.Call) {
	c := n.dial()
	defer c.Close()
	inFlight := make(chan struct{}, max(1, min(2048, 4*mib/size)))
	var failed atomic.Pointer[messages.Reply]
	for i := 0; i < count && failed.Load() == nil; i++ {
		inFlight <- struct{}{}
		c.Go(call(i), func(reply *messages.Reply) {
			if reply.GetCode() != messages.Code_CODE_OK {
				failed.Store(reply)
			}
			<-inFlight
		})
	}
	for range cap(inFlight) {
		inFlight <- struct{}{}
	}
	if reply := failed.Load(); reply != nil {
		n.b.Fatalf("a call failed: %s", reply.GetMessage())
	}
}

// verifySizes reads a sample of the registers.
func (n *nodes) verifySizes(count, size int) {
	c := n.dial()
	defer c.Close()
	for key := 0; key < count; key += max(1, count/200) {
		reply, err := register.Read.Call(n.b.Context(), c, strconv.Itoa(key), &registerpb.ReadRequest{})
		n.check(err)
		if len(reply.GetValue()) != size {
			n.b.Fatalf("register %d has %d bytes, want %d", key, len(reply.GetValue()), size)
		}
	}
}

// watchDisk samples the nodes' data directories until the returned function reports the largest size.
func (n *nodes) watchDisk() (peak func() int64) {
	stop := make(chan struct{})
	largest := make(chan int64)
	go func() {
		ticker := time.NewTicker(250 * time.Millisecond)
		defer ticker.Stop()
		var most int64
		for {
			for _, name := range n.Nodes() {
				most = max(most, allocated(filepath.Join(n.dir, name, "data")))
			}
			select {
			case <-ticker.C:
			case <-stop:
				largest <- most
				return
			}
		}
	}()
	peak = sync.OnceValue(func() int64 {
		close(stop)
		return <-largest
	})
	n.b.Cleanup(func() { peak() })
	return peak
}

// allocated returns the disk space of a directory. It skips files that vanish meanwhile.
func allocated(dir string) (bytes int64) {
	filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		var stat syscall.Stat_t
		if syscall.Lstat(path, &stat) == nil {
			bytes += stat.Blocks * 512
		}
		return nil
	})
	return bytes
}
