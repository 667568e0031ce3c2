package sim

import (
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// The disks reach their reserves one after the other, then fill up completely, then get
// space again. Exactly the acknowledged commands remain.
func TestDisksFillUp(t *testing.T) {
	for _, seed := range seeds(t, 3) {
		scenario(t, seed, func(w *World) {
			c, id := w.Client(), actors.ActorID{Kind: "counter", Key: "page"}
			add := func(when string, want messages.Code) {
				t.Helper()
				if _, err := counter.Add.Call(c.Context(), c, id.Key, &counterpb.AddRequest{Delta: 1}); actors.ToReply(err).GetCode() != want {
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
