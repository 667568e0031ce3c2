package sim

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

// idle is a program that does nothing.
type idle struct{ machine.Program }

func (idle) Tick()                  {}
func (idle) PeerEvent(string, bool) {}

func launchIdle(*World, *machine.Host, *machine.Life) (machine.Program, error) { return idle{}, nil }

// contents returns all rows of a disk.
func contents(t *testing.T, d *machine.Disk) map[string]string {
	t.Helper()
	rows := map[string]string{}
	err := d.Engine().Scan([]byte("k"), []byte("l"), func(key, value []byte) error {
		rows[string(key)] = string(value)
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	return rows
}

// After random writes and a crash at a random moment, the disk must have the result of the
// first n writes, with n at least the last acknowledged sync.
func TestDiskKeepsAPrefix(t *testing.T) {
	for seed := uint64(1); seed <= 300; seed++ {
		testPrefix(t, Config{Seed: seed, Nodes: 1})
	}
}

func testPrefix(t *testing.T, cfg Config) {
	t.Helper()
	w := newWorld(cfg.withDefaults(), launchIdle)
	h := w.fleet.Hosts[0]
	h.Start()
	r := virtual.Stream(cfg.Seed, "test")
	before := contents(t, h.Disk)
	for range 3 {
		before = diskLife(t, w, h, r.IntN(60), before)
		h.Start()
	}
	if err := h.Disk.Close(); err != nil {
		t.Error(err)
	}
}

// diskLife makes n writes, crashes, and returns what the disk then holds.
func diskLife(t *testing.T, w *World, h *machine.Host, n int, before map[string]string) map[string]string {
	t.Helper()
	r := virtual.Stream(w.cfg.Seed+uint64(n), "life")
	s := h.Life.Store
	states := []map[string]string{before}
	acknowledged := 0
	for i := range n {
		write, after := randomWrite(r.IntN(1<<30), i, states[i])
		write.Sync = r.IntN(3) == 0
		write.Done = func(err error) {
			if err != nil {
				t.Errorf("write %d: %v", i, err)
			}
			if write.Sync {
				acknowledged = i + 1
			}
			got := contents(t, h.Disk)
			if !slices.ContainsFunc(states[i+1:], func(s map[string]string) bool { return maps.Equal(s, got) }) {
				t.Errorf("seed %d: after write %d the rows match neither it nor a later write", w.cfg.Seed, i)
			}
		}
		states = append(states, after)
		s.Submit(write)
		passed := false
		w.scheduler.After(time.Duration(r.Int64N(2_000_000)), func() { passed = true })
		w.scheduler.Run(func() bool { return passed }, time.Hour)
	}
	h.Crash("test")
	got := contents(t, h.Disk)
	for _, state := range states[acknowledged:] {
		if maps.Equal(got, state) {
			return got
		}
	}
	t.Errorf("seed %d: after a crash the rows are none of the %d possible prefixes from write %d on",
		w.cfg.Seed, len(states)-acknowledged, acknowledged)
	return got
}

// randomWrite returns a write of up to three steps, and the rows after it.
func randomWrite(bits, i int, before map[string]string) (*rows.Write, map[string]string) {
	after := maps.Clone(before)
	w := &rows.Write{}
	for step := range 1 + bits%3 {
		key := fmt.Sprintf("k%d", (bits>>3+step*5)%8)
		switch (bits >> (8 + step)) % 4 {
		case 0:
			w.Ops = append(w.Ops, rows.Op{Kind: rows.Delete, Key: []byte(key)})
			delete(after, key)
		case 1:
			w.Ops = append(w.Ops, rows.Op{Kind: rows.DeleteRange, Key: []byte("k2"), Value: []byte("k5")})
			maps.DeleteFunc(after, func(k, _ string) bool { return k >= "k2" && k < "k5" })
		default:
			value := fmt.Sprintf("%d.%d", i, step)
			w.Ops = append(w.Ops, rows.Op{Kind: rows.Put, Key: []byte(key), Value: []byte(value)})
			after[key] = value
		}
	}
	return w, after
}
