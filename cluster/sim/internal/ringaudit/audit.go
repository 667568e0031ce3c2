// Package ringaudit checks the ring of a simulated cluster: its table, the decisions of the ring
// owner, the replicas on the disks, Raft's votes, and the claims of health reports.
//
// It assumes that it sees every committed change of the table, every visible write and every Raft
// message that leaves a node. It checks each when it happens, so a violation is reported at its
// cause. It only reads, and never changes a run.
package ringaudit

import (
	"time"

	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/messages"
)

// Config configures an Audit.
type Config struct {
	Scheduler *virtual.Scheduler
	Journal   *journal.Journal
	// Partitions of the ring, without the system partition, and whether they share logs.
	Partitions int
	SharedLogs bool
	// ReplaceAfter is the silence after which the ring owner declares a member dead.
	ReplaceAfter time.Duration
}

// Machine is the state of a machine at one moment.
type Machine struct {
	Index int
	// ID is the node's ID, Store the disk's.
	ID, Store string
	// Gone: the machine is lost for good. Restored: its disk is an older copy that the cluster
	// has not accepted yet. Resumed: the replicas on that copy have started.
	Gone, Restored, Resumed bool
	// Rows are those on its disk; nil if the disk is empty.
	Rows Rows
}

// Rows reads a disk.
type Rows interface {
	Scan(from, to []byte, visit func(key, value []byte) error) error
}

// Source reports the present state of a machine.
type Source func() Machine

// States in which guarantees are most easily violated.
const (
	probeMoved   = "a partition moved"
	probeRemoved = "a replica was removed"
	// ProbeCanLose and ProbeRemovable: a node reported it, and the report was compared with the
	// disks.
	ProbeCanLose   = "any 1 node could be lost"
	ProbeRemovable = "the data of a former member could be deleted"
)

// Audit follows the ring's table as it is committed, and every replica that ever existed: its
// node and disk, whether it was removed, and its votes. It checks each change of the table and of
// a group's replicas.
type Audit struct {
	// Masters has the masters of all terms.
	Masters *Masters
	// Moving is set when nodes join, leave or lose their disks.
	Moving bool

	cfg     Config
	sources []Source
	// diskLostAt is when a disk was last lost or replaced by an older copy; 0: never.
	diskLostAt int64
	splitAudit
	// table is the newest committed one; nil before there is one.
	table *messages.Table
	state *consistency.ActorState
	// homes are the partition and node that each replica ID was assigned to.
	homes map[uint64]replicaHome
	// births are the disks on which replicas were created.
	births map[uint64]string
	// removed are the replicas that left a tombstone, by group and ID.
	removed map[[2]uint64]bool
	// tombstones is the newest tombstone of each group on each disk.
	tombstones map[groupOnDisk]uint64
	// held is the replica of each group on each disk.
	held map[groupOnDisk]uint64
	// groups has the newest configuration that a replica of each group applied.
	groups map[uint64]configuration
	// votes and leaders are read from Raft's messages.
	votes, leaders map[ballot]uint64
	// reports tracks what each node heard from each member.
	reports map[[2]string]*silence
}

// New returns an Audit without machines.
func New(cfg Config) *Audit {
	return &Audit{
		cfg: cfg, Masters: newMasters(cfg.Journal), splitAudit: newSplitAudit(), state: &consistency.ActorState{},
		homes: map[uint64]replicaHome{}, births: map[uint64]string{}, removed: map[[2]uint64]bool{},
		tombstones: map[groupOnDisk]uint64{}, held: map[groupOnDisk]uint64{}, groups: map[uint64]configuration{},
		votes: map[ballot]uint64{}, leaders: map[ballot]uint64{}, reports: map[[2]string]*silence{},
	}
}

// Add adds the machine with the next index.
func (r *Audit) Add(s Source) { r.sources = append(r.sources, s) }

// Table returns the newest committed table; nil before there is one.
func (r *Audit) Table() *messages.Table { return r.table }

// Held returns the ID of a partition's replica on a disk; 0 if there is none.
func (r *Audit) Held(store string, partition uint64) uint64 {
	return r.held[groupOnDisk{store, partition}]
}

// DiskLost records that a disk was lost or replaced by an older copy.
func (r *Audit) DiskLost() {
	r.Moving = true
	r.diskLostAt = r.cfg.Scheduler.Now()
}

func (r *Audit) machines() []Machine {
	list := make([]Machine, len(r.sources))
	for i, source := range r.sources {
		list[i] = source()
	}
	return list
}

// byID returns the machine of a node; nil if there is none.
func (r *Audit) byID(id string) *Machine {
	for _, source := range r.sources {
		if m := source(); m.ID == id {
			return &m
		}
	}
	return nil
}
