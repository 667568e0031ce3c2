// Package machine simulates the machines of a cluster: their processors, disks, network, clocks and fault points,
// and the starts, pauses and crashes of their programs.
//
// A machine's disk and clock persist, while each start of its program begins a new life. After a
// crash, nothing of that life reaches the disk or the network, although its code may run on until
// the present event ends. The package does not know the program; a [Launcher] starts it.
package machine

import (
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/ringaudit"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

// Config configures a Fleet.
type Config struct {
	Scheduler *virtual.Scheduler
	Journal   *journal.Journal
	Random    *virtual.Streams
	Ring      *ringaudit.Audit
	Logger    *slog.Logger
	// Engine opens the empty storage engine of a disk.
	Engine func(node int) (DiskEngine, error)
	// SizedDisks makes the disks report the size of their rows.
	SizedDisks bool
	// Epoch is when virtual time begins, in nanoseconds since 1970.
	Epoch int64
	// Tick is how often a node's clock ticks.
	Tick time.Duration
	// Plant names the enabled defects.
	Plant []string

	Launch Launcher
	// OnCrash is called when a node has crashed.
	OnCrash func(h *Host)
	// OnStep is called at each step of a move. The partition is known for some steps only.
	OnStep func(name string, h *Host, partition uint64, known bool)
}

// Env is what the machines of a Fleet share.
type Env struct {
	Config
	Network *Network
	Gossip  *Gossip
	Clocks  *Clocks
	Points  PointCounts

	// nodeIDs and storeIDs count the assigned IDs.
	nodeIDs, storeIDs int
	copies            []*DiskCopy
}

// planted reports whether a defect is enabled.
func (e *Env) planted(defect string) bool { return slices.Contains(e.Plant, defect) }

// Fleet has the machines of a simulation.
type Fleet struct {
	*Env
	// Hosts are by index, and include the destroyed ones.
	Hosts []*Host
}

// NewFleet returns a Fleet without machines.
func NewFleet(cfg Config) *Fleet {
	n := NewNetwork(cfg.Scheduler, cfg.Journal, cfg.Random.Network)
	return &Fleet{Env: &Env{
		Config: cfg, Network: n, Gossip: &Gossip{net: n},
		Clocks: &Clocks{scheduler: cfg.Scheduler, journal: cfg.Journal, epoch: cfg.Epoch},
		Points: PointCounts{Passed: map[string]int{}, Fallible: map[string]int{}, Failed: map[string]int{}, moves: map[string]bool{}},
	}}
}

// Add adds a machine that is down and has an empty disk. Its node waits for expect nodes to form a
// cluster; with 0, it joins one.
func (f *Fleet) Add(expect int) *Host {
	name := fmt.Sprintf("n%d", len(f.Hosts)+1)
	h := &Host{
		env: f.Env, Index: len(f.Hosts), ID: f.newNodeID(), Name: name, Address: name, Expect: expect, Slowness: 1,
		corrupted: map[uint64]uint64{},
	}
	h.Disk = NewDisk(DiskConfig{Scheduler: f.Scheduler, Random: f.Random, Index: h.Index, Open: f.Engine, Sized: f.SizedDisks}, h)
	f.Hosts = append(f.Hosts, h)
	f.Scheduler.Add(h)
	f.Ring.Add(h.audited)
	f.Network.Add(h)
	f.Gossip.Grow()
	return h
}

// Join adds and starts a machine whose node joins the cluster that gossip reports.
func (f *Fleet) Join() *Host {
	h := f.Add(0)
	f.Ring.Moving = true
	f.Journal.Log("node %d is added", h.Index)
	h.Start()
	return h
}

// ByID returns the machine of a node; nil if there is none.
func (f *Fleet) ByID(id string) *Host {
	for _, h := range f.Hosts {
		if h.ID == id {
			return h
		}
	}
	return nil
}

// MasterOf returns the running master of a partition; of two, the newer one; nil if there is none.
func (f *Fleet) MasterOf(partition uint64) *Host {
	for _, m := range slices.Backward(f.Ring.Masters.List) {
		if h := f.Hosts[m.Node]; m.Partition == partition && h.Running() && h.Masters[partition] {
			return h
		}
	}
	return nil
}

// ClusterID returns the ID of the cluster; "" before it forms.
func (f *Fleet) ClusterID() string {
	for _, h := range f.Hosts {
		if h.ClusterID != "" {
			return h.ClusterID
		}
	}
	return ""
}

// Reported checks the status that a node reported: its claims about health must match the disks.
func (f *Fleet) Reported(h *Host, s *node.Status) {
	f.acceptCopy(h, s)
	f.Ring.CompareHealth(h.audited(), s.Health)
}

// acceptCopy makes an older copy count as an ordinary disk again. A copy may lack only writes
// that no other node has heard of. That is certain once every other member has answered the node's
// question about its disk, and the node still runs and has all its replicas.
func (f *Fleet) acceptCopy(h *Host, s *node.Status) {
	if !h.Restored || s.Waiting != "" || s.Lacks != "" || f.Scheduler.Now()-h.restoredAt < int64(ringaudit.HealthAge) {
		return
	}
	for _, m := range f.Ring.Table().GetMembers() {
		if other := f.ByID(m.GetNodeId()); other != nil && other != h && !other.Gone && !h.Life.witnesses[other.ID] {
			return
		}
	}
	h.Restored = false
	f.Journal.Probe(ProbeCopyAccepted)
	f.Journal.Log("node %d continues with the copy of its disk", h.Index)
}

// Close closes all disks and their copies.
func (f *Fleet) Close() {
	for _, h := range f.Hosts {
		if err := h.Disk.Close(); err != nil {
			f.Journal.Violate("a disk closes", "node %d: %v", h.Index, err)
		}
	}
	for _, c := range f.copies {
		if c.engine != nil {
			if err := c.engine.Close(); err != nil {
				f.Journal.Violate("a disk closes", "a disk copy: %v", err)
			}
		}
	}
}
