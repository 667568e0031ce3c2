package sim

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// The disks reach their reserves one after the other, then fill up completely, then get
// space again. Exactly the acknowledged commands remain.
func TestDisksFillUp(t *testing.T) {
	for _, seed := range seeds(t, 3) {
		scripted(t, seed, func(w *World) {
			c := w.Client()
			id := actors.ActorID{Kind: "counter", Key: "page"}
			add := func(when string, want messages.Code) {
				t.Helper()
				_, err := counter.Add.Call(c.Context(), c, id.Key, &counterpb.AddRequest{Delta: 1})
				if actors.ToReply(err).GetCode() != want {
					t.Errorf("seed %d, %s: %v, want %v", seed, when, err, want)
				}
			}
			count := func(when string, want int64) {
				t.Helper()
				if got, err := counter.Get.Call(c.Context(), c, id.Key, &counterpb.GetRequest{}); err != nil || got.GetValue() != want {
					t.Errorf("seed %d, %s: %v, %v; want %d", seed, when, got, err, want)
				}
			}
			w.fleet.Hosts[0].Disk.ReserveOnly = true
			w.Sleep(5 * time.Second)
			add("one disk at its reserve", messages.Code_CODE_OK)
			if masters := w.Masters(0); len(masters) > 0 {
				t.Errorf("seed %d: the full node is still the master of %v", seed, masters)
			}

			w.fleet.Hosts[1].Disk.ReserveOnly = true
			w.Sleep(2 * time.Second)
			add("two disks at their reserves", messages.Code_CODE_UNAVAILABLE) // the client retries the refusal until its time limit
			count("two disks at their reserves", 1)

			for _, h := range w.fleet.Hosts {
				h.Disk.Full = true
			}
			if err := actors.Delete(c.Context(), c, id.Kind, "other"); err == nil {
				t.Errorf("seed %d: a deletion was acknowledged without any space", seed)
			}
			for _, h := range w.fleet.Hosts {
				h.Crash("killed with a full disk")
				h.Disk.Full, h.Disk.ReserveOnly = false, false
				h.Start()
			}
			w.Sleep(5 * time.Second)
			add("with space again", messages.Code_CODE_OK)
			count("with space again", 2)
		})
	}
}

// fillDisks brings one disk after the other to its reserve, and then frees them.
func fillDisks(w *World) {
	hosts := slices.Clone(w.fleet.Hosts)
	for _, h := range hosts {
		h.Disk.ReserveOnly = true
		w.Sleep(time.Second)
	}
	for _, h := range hosts {
		h.Disk.ReserveOnly = false
	}
}

func TestDisksFillUpAmidOtherFaults(t *testing.T) {
	for _, seed := range seeds(t, 2) {
		if r := Run(swarm(seed), fillDisks); !r.OK() {
			t.Errorf("%s", r)
		}
	}
}

// A handler or workflow that reads a damaged block has not failed: its node has.
func TestDamagedBlockIsNoFailureOfAHandler(t *testing.T) {
	nap := workflow.New[number, number]("nap")
	sleeper := workflow.Define(nap, func(r *workflow.Run, m number) (number, error) {
		r.Sleep("long", time.Hour)
		return m, nil
	})
	r := Run(Config{Behaviors: []*actors.Behavior{shelf(), sleeper}, Nodes: 1, Partitions: 1}, func(w *World) {
		c := w.Client()
		host := w.fleet.Hosts[0]
		c.Typical()
		must := func(_ any, err error) {
			if err != nil {
				w.Fail("%v", err)
			}
		}
		// damage breaks one row of a bucket for a moment.
		damage := func(bucket string) {
			w.Sleep(catchUpTime) // until the entries are rows
			for n, from := 0, []byte{}; n != 1 || !bytes.Contains(from, []byte(bucket)); {
				host.Disk.Repair()
				n, from = host.Disk.Damage(c.Rand())
			}
			w.scheduler.After(100*time.Millisecond, host.Disk.Repair)
		}
		must(nap.Start(c.Context(), c, "n", nil))
		must(shelfPut.Call(c.Context(), c, "s", &trialpb.PutRequest{Key: "k"}))
		damage("items")
		must(shelfPut.Call(c.Context(), c, "s", &trialpb.PutRequest{Key: "k"}))
		damage("items")
		must(shelfRange.Call(c.Context(), c, "s", &trialpb.RangeRequest{}))
		must(nap.Status(c.Context(), c, "n")) // activates the run, without its journal
		damage("journal")
		must(nap.Cancel(c.Context(), c, "n", nil))
	})
	if !r.OK() || r.Probes[machine.ProbeDamage] != 3 {
		t.Fatalf("%d reads of damaged blocks, want 3: %v", r.Probes[machine.ProbeDamage], r)
	}
	for name, m := range r.Coverage.Methods {
		if m.Failed+m.Panicked > 0 {
			t.Errorf("%s counts as failed:\n%s", name, r.Coverage)
		}
	}
}
