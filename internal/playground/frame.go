package playground

import (
	"reflect"

	"github.com/ringmaster/ringmaster/internal/labcluster"
	"github.com/ringmaster/ringmaster/internal/simview"
)

// frame is the cluster at one tick. The page's types.ts repeats these types.
type frame struct {
	Tick       int                    `json:"tick"`
	Nodes      []node                 `json:"nodes"`
	Partitions []labcluster.Partition `json:"partitions"`
	Writes     simview.Writes         `json:"writes"`
	// Waiting counts the clients whose call is overdue.
	Waiting int `json:"waiting"`
	// Call is the user's newest call.
	Call userCall `json:"call,omitzero"`
	// Violated names the guarantees that the simulator's checks have found violated.
	Violated []string `json:"violated,omitempty"`
	// Verdict is set once the challenge is decided.
	Verdict string `json:"verdict,omitempty"`
	// FreshStart says why the challenge needs a new run, if it does.
	FreshStart string `json:"fresh_start,omitempty"`
	// Outage says why calls wait and what helps, while a partition has no majority.
	Outage string `json:"outage,omitempty"`
	// Trace is the hash of all events so far.
	Trace string `json:"trace"`
	// Last is set in the last frame of a run.
	Last bool `json:"last"`

	// sentences counts those of the run so far.
	sentences int
	// ruined has the partitions that no command brings back.
	ruined []uint64
}

// node is one machine.
type node struct {
	Name     string `json:"name"`
	Running  bool   `json:"running"`
	Paused   bool   `json:"paused"`
	Isolated bool   `json:"isolated"`
	// Masters are the partitions that the node believes it is master of. The master of partition 0 runs the ring owner.
	Masters []uint64 `json:"masters,omitempty"`
	// Replaced are those of Masters that have elected a newer master.
	Replaced []uint64 `json:"replaced,omitempty"`

	// id changes when the node gives up its data. Either the ring owner has removed it, or it has found that its disk lacks
	// confirmed writes. Only the second makes it emptied.
	id               string
	removed, emptied bool
}

// names returns the names of the nodes that match.
func (f *frame) names(matches func(node) bool) (names []string) {
	for _, n := range f.Nodes {
		if matches(n) {
			names = append(names, n.Name)
		}
	}
	return names
}

func isEmptied(n node) bool { return n.emptied }

func isDead(n node) bool { return !n.Running }

// share uses the memory of the previous frame for what has not changed, which is most of most frames.
func (f *frame) share(previous *frame) {
	if reflect.DeepEqual(f.Nodes, previous.Nodes) {
		f.Nodes = previous.Nodes
	}
	if reflect.DeepEqual(f.Partitions, previous.Partitions) {
		f.Partitions = previous.Partitions
	}
}

// where returns the partitions of users' actors that match.
func (f *frame) where(matches func(labcluster.Partition) bool) (ids []uint64) {
	for _, p := range f.Partitions {
		if p.ID > 0 && matches(p) {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// works reports whether all clients get answers.
func (f *frame) works() bool { return len(f.where(lacksMaster)) == 0 && f.Waiting == 0 }

func lacksMajority(p labcluster.Partition) bool { return p.State == labcluster.NoMajority }

func lacksMaster(p labcluster.Partition) bool { return p.Master == "" || lacksMajority(p) }
