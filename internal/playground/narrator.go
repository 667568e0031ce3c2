package playground

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/labcluster"
)

// The tones of sentences are the dashboard's levels, each of which has its own shape.
const (
	toneOK   = "ok"
	toneNote = "note"
	toneWarn = "warn"
	toneBad  = "bad"
)

// sentence is one line of a run's story.
type sentence struct {
	Tick int    `json:"tick"`
	Tone string `json:"tone"`
	Text string `json:"text"`
}

func (s sentence) String() string { return fmt.Sprintf("%5.1f s  %s", seconds(s.Tick), s.Text) }

func seconds(ticks int) float64 { return float64(ticks) * tickTime.Seconds() }

// quietTicks is how long the narrator collects changes of masters and replicas, which come in bursts, for one sentence.
const quietTicks = 5

// narrator says what happens in the cluster, and why.
type narrator struct {
	replicas int
	said     []sentence
	// orphaned has the partitions whose master has failed. A planned transfer, too, can leave a frame without a master.
	orphaned map[uint64]bool
	// elected and handedOver have the partitions with a new master, and moved those with new replicas, that no sentence has named yet.
	// The first of them changed at the tick since.
	elected, handedOver, moved []uint64
	since                      int
}

func (n *narrator) say(tone, format string, args ...any) {
	n.said = append(n.said, sentence{Tone: tone, Text: fmt.Sprintf(format, args...)})
}

// take returns the sentences since the last call, as those of a tick.
func (n *narrator) take(tick int) []sentence {
	said := n.said
	n.said = nil
	for i := range said {
		said[i].Tick = tick
	}
	return said
}

func (n *narrator) begin(cfg sim.Config, defect string) {
	n.say(toneOK, "%d nodes share %s of accounts. Each partition has a master, which runs the code, and %s with a copy.",
		cfg.Nodes, english.Count(cfg.Partitions, "partition"), english.Count(cfg.Replicas-1, "slave"))
	n.say(toneOK, "Clients charge %d orders a second to these accounts. Each charge is a write.", ordersPerSecond)
	if defect != "" {
		n.say(toneWarn, "The defect %s is planted in all nodes. Only a simulation can turn it on.", defect)
	}
}

// command explains a command that was given in a frame.
func (n *narrator) command(c command, f *frame) {
	name := nodeName(c.node)
	led := f.where(func(p labcluster.Partition) bool { return p.Master == name && !lacksMajority(p) })
	orphans := ""
	if len(led) > 0 && n.replicas > 1 {
		orphans = fmt.Sprintf(" It was master of %s, whose slaves will soon miss its heartbeats.", partitions(led))
	}
	switch c.verb {
	case kill:
		n.say(toneWarn, "%s loses power, and keeps only what has reached its disk.%s", name, orphans)
	case restart:
		n.say(toneNote, "%s starts from its disk. The masters will send it any writes that it has missed.", name)
	case pause:
		n.say(toneWarn, "%s freezes, as in a long garbage collection, and messages to it pile up.%s", name, orphans)
	case resume:
		n.say(toneNote, "%s wakes up and handles its old messages. Where another master was elected, it becomes a slave.", name)
	case isolate:
		n.say(toneWarn, "%s is cut off from the other nodes, but clients still reach it.%s", name, orphans)
	case heal:
		n.say(toneNote, "%s is connected again, and catches up.", name)
	case add:
		n.say(toneNote, "A new node starts, and looks for the cluster by gossip. Once it has joined, the ring owner moves replicas to it.")
	}
}

// compare explains the differences between two consecutive frames.
func (n *narrator) compare(old, f *frame) {
	n.majorities(old, f)
	n.placement(old, f)
	if owner := f.Partitions[0].Master; owner != "" && owner != old.Partitions[0].Master {
		n.say(toneNote, "The ring owner now runs on %s. It assigns replicas to nodes; calls don't depend on it.", owner)
	}
	if lost := f.Writes.Lost; lost > 0 && old.Writes.Lost == 0 {
		n.say(toneBad, "Acknowledged writes are lost: they never reached the disk of the new master, whose log has replaced them.")
	}
	if twice := f.Writes.Twice - old.Writes.Twice; twice > 0 {
		n.say(toneBad, "The checker finds %s charged twice: the master has run the same request again.", english.Count(twice, "order"))
	}
	if f.Verdict != "" && old.Verdict == "" {
		n.say(toneOK, "That completes the challenge.")
	}
	switch {
	case f.Last && f.Writes.Lost > 0:
		n.say(toneNote, "The run ends here, because the cluster has contradicted its own history. Rewind it, or start again.")
	case f.Last:
		n.say(toneNote, "The run ends after ten minutes. Rewind it, or start again.")
	}
}

func (n *narrator) majorities(old, f *frame) {
	had := func(p labcluster.Partition) bool { return !lacksMajority(old.Partitions[p.ID]) }
	if lost := f.where(func(p labcluster.Partition) bool { return had(p) && lacksMajority(p) }); len(lost) > 0 && n.replicas == 1 {
		n.say(toneWarn, "The only replica of %s is out of reach, so calls wait. That is why real clusters keep three.", partitions(lost))
	} else if len(lost) > 0 {
		n.say(toneWarn, "No majority is left for %s, so calls wait. That is on purpose: the missing nodes might be serving "+
			"elsewhere, and two masters would contradict each other. Bring nodes back to continue.", partitions(lost))
	}
	if back := f.where(func(p labcluster.Partition) bool { return !had(p) && !lacksMajority(p) }); len(back) > 0 {
		n.say(toneOK, "A majority is back for %s, so the waiting calls can soon continue.", partitions(back))
	}
}

// placement reports new masters and finished moves.
func (n *narrator) placement(old, f *frame) {
	if len(n.elected)+len(n.handedOver)+len(n.moved) == 0 {
		n.since = f.Tick
	}
	for _, p := range f.Partitions[1:] {
		was := old.Partitions[p.ID]
		if len(was.Target) > 0 && len(p.Target) == 0 && !slices.Equal(was.Replicas, p.Replicas) {
			n.moved = append(n.moved, p.ID)
		}
		if lacksMajority(p) || slices.Contains(p.Replicas, labcluster.Replica{Node: was.Master, Up: false}) {
			n.orphaned[p.ID] = true
		}
		switch {
		case p.Master == "" || lacksMajority(p) || n.replicas == 1:
		case n.orphaned[p.ID]:
			delete(n.orphaned, p.ID)
			n.elected = append(n.elected, p.ID)
		case p.Master != was.Master:
			n.handedOver = append(n.handedOver, p.ID)
		}
	}
	if f.Tick < n.since+quietTicks {
		return
	}
	n.elected = slices.DeleteFunc(n.elected, func(id uint64) bool { return lacksMaster(f.Partitions[id]) }) // the next fault was faster
	if len(n.elected) > 0 {
		n.say(toneOK, "Elections restore the service of %s. A master needs a majority, and replicas vote only for an up-to-date one.",
			partitions(n.elected))
	}
	if len(n.handedOver) > 0 {
		n.say(toneNote, "The ring owner has handed %s to another master, to spread the work.", partitions(n.handedOver))
	}
	if len(n.moved) > 0 {
		n.say(toneNote, "The ring owner has moved replicas of %s, so that the nodes in service share them evenly.", partitions(n.moved))
	}
	n.elected, n.handedOver, n.moved = nil, nil, nil
}

// partitions names some partitions, as in "partitions 2, 5 and 8".
func partitions(ids []uint64) string {
	const listed = 4
	var list []string
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		list = append(list, strconv.FormatUint(id, 10))
	}
	switch {
	case len(list) == 1:
		return "partition " + list[0]
	case len(list) > listed:
		return english.Count(len(list), "partition")
	}
	return "partitions " + english.List(list, listed)
}
