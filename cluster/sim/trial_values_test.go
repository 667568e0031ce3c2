package sim

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

// A vault has a state and a bucket entry that are large enough for value files. Fill replaces both, and
// Touch changes one byte, which travels as a difference. Each method returns the checksum of both.
var (
	vaultFill   = actors.NewCommand[vaultNumber, vaultNumber]("vault", "Fill")
	vaultTouch  = actors.NewCommand[vaultNumber, vaultNumber]("vault", "Touch")
	vaultSum    = actors.NewQuery[vaultNumber, vaultNumber]("vault", "Sum")
	vaultDrawer = actors.NewBucket[vaultBytes]("drawer")
)

type (
	vaultNumber = *wrapperspb.UInt32Value
	vaultBytes  = *wrapperspb.BytesValue
)

const (
	vaults          = 12
	vaultValueBytes = 4 << 10

	probeValuesCollected = "a value file was collected"
	probeValueRepaired   = "a damaged value was repaired"
	damageRepaired       = "damage is repaired"
)

// vaultLabel starts the values of a vault.
func vaultLabel(key string) []byte { return []byte("<vault " + key + ">") }

func vault() *actors.Behavior {
	sum := func(r actors.Reader, state vaultBytes) (vaultNumber, error) {
		entry, _ := vaultDrawer.Get(r, "only")
		return wrapperspb.UInt32(crc32.ChecksumIEEE(slices.Concat(state.GetValue(), entry.GetValue()))), nil
	}
	return actors.Define("vault",
		actors.On(vaultFill, func(tx *actors.Tx[vaultBytes], m vaultNumber) (vaultNumber, error) {
			value := func(filler uint32) []byte {
				return append(vaultLabel(tx.Actor().Key), bytes.Repeat([]byte{byte(filler)}, vaultValueBytes)...)
			}
			tx.State.Value = value(m.GetValue())
			vaultDrawer.Put(tx, "only", wrapperspb.Bytes(value(m.GetValue()+1)))
			return sum(tx, tx.State)
		}),
		actors.On(vaultTouch, func(tx *actors.Tx[vaultBytes], m vaultNumber) (vaultNumber, error) {
			if n := len(tx.State.GetValue()); n > 0 {
				tx.State.Value[n-1-int(m.GetValue()%vaultValueBytes)]++
			}
			return sum(tx, tx.State)
		}),
		actors.Read(vaultSum, func(v actors.View[vaultBytes], _ vaultNumber) (vaultNumber, error) { return sum(v, v.State) }),
	)
}

// valuesTrial runs on value files, which are collected and damaged amid all other faults.
func valuesTrial() trial {
	return trial{
		name: "values", behaviors: func() []*actors.Behavior { return []*actors.Behavior{vault()} }, engine: newValueDisk,
		clientsOf: func(w *World) []func(c *Client) {
			w.Go(w.damaging)
			return []func(c *Client){usingVaults}
		},
		finally: finals{damageRepaired: noDamageLeft},
		states:  []string{probeValuesCollected, probeValueRepaired},
	}
}

func usingVaults(c *Client) {
	for ; c.Running(); c.Sleep(virtual.Between(c.rng, 0, 400*time.Millisecond)) {
		// The history records the outcomes.
		key := c.Pick("vault", vaults).Key
		n := wrapperspb.UInt32(c.rng.Uint32())
		switch c.rng.IntN(4) {
		case 0:
			_, _ = vaultFill.Call(c.Context(), c, key, n)
		case 1:
			_, _ = vaultTouch.Call(c.Context(), c, key, n)
		default:
			_, _ = vaultSum.Call(c.Context(), c, key, nil)
		}
	}
}

// damaging flips bits on one node at a time, so that every value keeps a good copy. It also does the
// background work of all stores.
func (w *World) damaging(c *Client) {
	victim, flipped := w.fleet.Hosts[0], false
	for ; c.Running(); c.Sleep(virtual.Between(c.rng, 100*time.Millisecond, 2*time.Second)) {
		h := w.fleet.Hosts[c.rng.IntN(len(w.fleet.Hosts))]
		if h.Running() {
			w.maintain(h)
		}
		if h == victim && h.Running() && len(valueDiskOf(h).Damage()) == 0 {
			if flipped {
				w.journal.Probe(probeValueRepaired)
			}
			victim = w.fleet.Hosts[c.rng.IntN(len(w.fleet.Hosts))]
			flipped = false
		}
		if !flipped && !w.faults.Over() && victim.Disk.Engine() != nil {
			flipped = w.damageVault(victim, c.Pick("vault", vaults).Key)
		}
	}
}

// damageVault flips a bit in all values of a vault on a host, and reports whether the host has any.
func (w *World) damageVault(h *machine.Host, key string) bool {
	found, err := valueDiskOf(h).flip(vaultLabel(key))
	if err != nil {
		w.Fail("damage node %d: %v", h.Index, err)
	}
	if found {
		w.journal.Log("node %d has damaged values of vault/%s", h.Index, key)
	}
	return found
}

// maintain checks the value files of a host, and then collects them. In the other order, the layout of
// the files would decide when damage is found, and the run would not repeat.
func (w *World) maintain(h *machine.Host) {
	d := valueDiskOf(h)
	before, err := d.files()
	if err == nil {
		err = d.check()
	}
	if err == nil {
		err = d.CollectValues()
	}
	after, _ := d.files()
	if err != nil {
		w.Fail("maintain the store of node %d: %v", h.Index, err)
	}
	if slices.ContainsFunc(before, func(name string) bool { return !slices.Contains(after, name) }) {
		w.journal.Probe(probeValuesCollected)
	}
}

func noDamageLeft(w *World) func(c *Client) error {
	return func(c *Client) (err error) {
		for range 30 {
			err = nil
			for _, h := range w.fleet.Hosts {
				if !h.Running() {
					continue
				}
				w.maintain(h)
				if damage := valueDiskOf(h).Damage(); len(damage) > 0 {
					err = fmt.Errorf("node %d still has %d damaged rows, such as %x", h.Index, len(damage), damage[0].From)
				}
			}
			if err == nil {
				break
			}
			c.Sleep(time.Second)
		}
		return err
	}
}

// stageHiddenDamage damages different vaults on two nodes, which have not noticed it when the third node
// loses its disk. Every value has one good copy.
func stageHiddenDamage(seed uint64) (Config, func(w *World)) {
	cfg := Config{Seed: seed, Behaviors: []*actors.Behavior{vault()}, Engine: newValueDisk, Partitions: 2}
	return cfg, func(w *World) {
		w.Finally(damageRepaired, noDamageLeft(w))
		w.Sleep(5 * time.Second)
		c := w.Client()
		sums := map[string]uint32{}
		c.Typical()
		for i := range vaults {
			sum, err := vaultFill.Call(c.Context(), c, fmt.Sprint(i), wrapperspb.UInt32(uint32(i)))
			if err != nil {
				w.Fail("fill vault/%d: %v", i, err)
			}
			sums[fmt.Sprint(i)] = sum.GetValue()
		}
		w.Sleep(catchUpTime) // the crash then keeps or loses the rows, which need no sync
		for i := range w.Nodes() {
			w.Crash(i)
		}
		for i := range vaults / 2 {
			if !w.damageVault(w.fleet.Hosts[i%2], fmt.Sprint(i)) {
				w.Fail("node %d has no value file with vault/%d", i%2, i)
			}
		}
		w.fleet.Hosts[2].Wipe()
		for i := range w.Nodes() {
			w.Start(i)
		}
		w.Sleep(30 * time.Second)
		for i := range vaults {
			if sum, err := vaultSum.Call(c.Context(), c, fmt.Sprint(i), nil); err != nil || sum.GetValue() != sums[fmt.Sprint(i)] {
				w.Fail("vault/%d has the sum %d, want %d: %v", i, sum.GetValue(), sums[fmt.Sprint(i)], err)
			}
		}
	}
}

func TestHiddenDamageAndALostDisk(t *testing.T) {
	// With the seeds 6 and 8, one replica needs log entries of which the other one already has the rows.
	for _, seed := range append(seeds(t, 4), 6, 8) {
		cfg, body := stageHiddenDamage(seed)
		Test(t, cfg, body)
	}
}

// A node returns with a damaged log entry that is not in its rows, and that the other replicas have deleted.
func TestReplicaWithoutItsEntryIsReplaced(t *testing.T) {
	cfg := Config{Seed: 1, Behaviors: []*actors.Behavior{vault()}, Engine: newValueDisk, Partitions: 1}
	cfg.Limits = replica.Limits{LogBytes: 4 * vaultValueBytes, LogBytesMax: 4 * vaultValueBytes}
	result := Test(t, cfg, func(w *World) {
		w.Finally(damageRepaired, noDamageLeft(w))
		w.Sleep(5 * time.Second)
		c := w.Client()
		c.Typical()
		fill := func(key string) {
			if _, err := vaultFill.Call(c.Context(), c, key, wrapperspb.UInt32(c.rng.Uint32())); err != nil {
				w.Fail("fill vault/%s: %v", key, err)
			}
		}
		fill("damaged")
		fill("other") // every node has synced the first entry by now
		w.Crash(0)
		if !w.damageVault(w.fleet.Hosts[0], "damaged") {
			w.Fail("node 0 has no value file with the entry")
		}
		for range 20 {
			fill("other")
			w.Sleep(time.Second)
		}
		w.Start(0)
		w.Sleep(20 * time.Second)
	})
	if got := result.Probes["a replica failed for good"]; got != 1 {
		t.Errorf("%d replicas were given up, want 1", got)
	}
}
