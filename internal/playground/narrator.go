package playground

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/labcluster"
	"github.com/ringmaster/ringmaster/internal/simview"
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

// transferTime is how soon a slave that was offered the mastership takes it. A later master owes it to a failure.
const transferTime = 100 * time.Millisecond

// narrator says what has happened in the cluster, and why. It predicts nothing: each sentence comes from a frame or an observed step.
type narrator struct {
	m    *machines
	said []sentence
	// owner is the node of the newest ring owner that the story has named or begun with.
	owner int
	// offered is when the master of each partition last offered its role to a slave.
	offered map[uint64]time.Duration
	// elected and handedOver have the partitions with a new master, and moved those with new replicas, that no sentence has named yet.
	// They have waited for quiet ticks.
	elected, handedOver, moved []uint64
	quiet                      int
	// committed and stored are the newest indexes of each partition's log, and of each replica's.
	committed map[uint64]uint64
	stored    map[replicaAt]uint64
	// missed has, for each node that is back, the indexes that were committed without it and that it still lacks.
	missed map[int]map[uint64]uint64
	// empty has the nodes that have given up their data, and have not started since.
	empty map[int]bool
	// defect is that of the run. blackout is set once all nodes have been dead, until the story has told how the disks fared.
	defect   string
	blackout bool
}

type replicaAt struct {
	node      int
	partition uint64
}

func newNarrator(m *machines, defect string) *narrator {
	return &narrator{
		m: m, defect: defect, owner: m.w.MasterOf(0), offered: map[uint64]time.Duration{}, empty: map[int]bool{},
		committed: map[uint64]uint64{}, stored: map[replicaAt]uint64{}, missed: map[int]map[uint64]uint64{},
	}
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

func (n *narrator) begin(cfg sim.Config) {
	copies := "and " + english.Count(cfg.Replicas-1, "slave") + " with a copy"
	if cfg.Replicas == 1 {
		copies = "and has the only copy"
	}
	n.say(toneOK, "%d nodes share %s of accounts. Each partition has a master, which runs the code, %s.",
		cfg.Nodes, english.Count(cfg.Partitions, "partition"), copies)
	n.say(toneOK, "Clients charge %d orders a second to these accounts. Each charge is a write.", ordersPerSecond)
	if n.defect != "" {
		n.say(toneWarn, "The defect %s is planted in all nodes. Only a simulation can turn it on.", n.defect)
	}
}

// command explains a command that has taken effect. before has the nodes as they were.
func (n *narrator) command(c command, before []node) {
	if c.verb == add {
		n.say(toneNote, "%s starts, and looks for the cluster by gossip. Once it has joined, the ring owner can move replicas to it.",
			nodeName(len(before)))
		return
	}
	was := before[c.node]
	is := n.m.node(c.node)
	led := slices.DeleteFunc(slices.Clone(was.Masters), func(p uint64) bool { return p == 0 || slices.Contains(was.Replaced, p) })
	silence := ""
	if n.m.replicas > 1 && !was.Paused && !was.Isolated {
		silence = about(" It is master of %s, whose slaves no longer hear its heartbeats.", led)
	}
	switch {
	case c.verb == kill:
		n.say(toneWarn, "%s loses power, and keeps only what has reached its disk.%s", is.Name, about(" It was master of %s.", led))
	case c.verb == restart && n.empty[c.node]:
		return // emptiedNodes reports it, because such a node also starts by itself
	case c.verb == restart:
		n.say(toneNote, "%s starts from its disk%s.", is.Name, still(is))
	case c.verb == pause:
		n.say(toneWarn, "%s freezes, as in a long garbage collection, and messages to it pile up.%s", is.Name, silence)
	case c.verb == resume:
		replaced := slices.DeleteFunc(is.Replaced, func(p uint64) bool { return p == 0 })
		n.say(toneNote, "%s wakes up and handles its old messages%s.%s", is.Name, still(is),
			about(" It doesn't know yet that it was replaced as master of %s.", replaced))
	case c.verb == isolate && is.Running && !is.Paused:
		n.say(toneWarn, "%s is cut off from the other nodes, but clients still reach it.%s", is.Name, silence)
	case c.verb == isolate:
		is.Isolated = false // the sentence says so
		n.say(toneWarn, "The links of %s to the other nodes are cut%s.", is.Name, still(is))
	case c.verb == heal:
		n.say(toneNote, "The links of %s are restored%s.", is.Name, still(is))
	}
	n.noteMissed(c.node)
}

// about fills the names of partitions into a text. Without partitions, it returns nothing.
func about(format string, ids []uint64) string {
	if len(ids) == 0 {
		return ""
	}
	return fmt.Sprintf(format, partitions(ids))
}

// still returns the end of a sentence, with the fault that a node keeps.
func still(n node) string {
	switch {
	case !n.Running:
		return ", and it still has no power"
	case n.Paused:
		return ", and it is still frozen"
	case n.Isolated:
		return ", but it is still cut off from the other nodes"
	}
	return ""
}

// noteMissed records what a node has to catch up with, if it is back.
func (n *narrator) noteMissed(node int) {
	missed := map[uint64]uint64{}
	for p, index := range n.committed {
		if n.m.up(node) && n.stored[replicaAt{node, p}] < index && slices.Contains(n.m.w.Holders(p), node) {
			missed[p] = index
		}
	}
	n.missed[node] = missed
}

func (n *narrator) observe(s simview.Step) {
	switch s.Name {
	case replica.EventTransfer:
		n.offered[s.Partition] = n.m.w.Now()
	case replica.EventMaster:
		n.newMaster(s)
	case replica.EventCommit:
		n.committed[s.Partition] = s.Index
	case replica.EventDurable, replica.EventSnapshot:
		n.stored[replicaAt{s.Node, s.Partition}] = s.Index
		missed := n.missed[s.Node]
		if len(missed) == 0 {
			return
		}
		maps.DeleteFunc(missed, func(p, index uint64) bool { return p == s.Partition && s.Index >= index })
		if len(missed) == 0 {
			n.say(toneOK, "%s has caught up: the masters have sent it the writes that it missed.", nodeName(s.Node))
		}
	}
}

func (n *narrator) newMaster(s simview.Step) {
	switch {
	case s.Partition == 0:
	case n.m.w.Now()-n.offered[s.Partition] <= transferTime:
		n.handedOver = append(n.handedOver, s.Partition)
	case n.m.replicas > 1:
		n.elected = append(n.elected, s.Partition)
	}
}

// compare explains the differences between two consecutive frames.
func (n *narrator) compare(old, f *frame) {
	n.emptiedNodes(old, f)
	n.majorities(old, f)
	n.placement(old, f)
	if owner, known := n.m.newest[0]; known && owner.Node != n.owner && f.Partitions[0].Master != "" {
		n.owner = owner.Node
		n.say(toneNote, "The ring owner now runs on %s. It assigns replicas to nodes; calls don't depend on it.", nodeName(n.owner))
	}
	if lost := f.Writes.Lost; lost > 0 && old.Writes.Lost == 0 {
		n.say(toneBad, "Acknowledged writes are lost: they never reached the disk of the new master, whose log has replaced them.")
	}
	n.blackout = n.blackout || len(f.names(isDead)) == len(f.Nodes)
	if n.blackout && f.works() {
		n.blackout = false
		if n.defect == ackBeforeFsync && f.Verdict == "" && f.FreshStart == "" {
			n.say(toneWarn, "All partitions work again, and the checker finds no write lost. Kill all nodes again for another try.")
		}
	}
	if twice := f.Writes.Twice - old.Writes.Twice; twice > 0 {
		n.say(toneBad, "The checker finds %s charged twice: the master has run the same request again.", english.Count(twice, "order"))
	}
	if f.Verdict != "" && old.Verdict == "" {
		n.say(toneOK, "That completes the challenge.")
	}
	switch {
	case !f.Last:
	case f.Writes.Lost > 0:
		n.say(toneNote, "The run ends here, because the cluster has contradicted its own history. Rewind it, or start again.")
	case len(f.ruined) > 0:
		n.say(toneBad, "The run ends here, because %s can't recover. %s Rewind it, or start again.", partitions(f.ruined), ruinCause)
	default:
		n.say(toneNote, "The run ends after ten minutes. Rewind it, or start again.")
	}
}

func (n *narrator) emptiedNodes(old, f *frame) {
	for i, was := range old.Nodes {
		is := f.Nodes[i]
		switch {
		case is.id == was.id && is.removed && !was.removed:
			n.say(toneNote, "The ring owner has removed %s, which was away for too long. Other nodes have replaced its copies.", is.Name)
		case is.id != was.id && was.removed:
			n.say(toneNote, "%s learns that it was removed, stops, and gives up its old data.", is.Name)
		case is.id != was.id:
			n.say(toneBad, "%s stops itself: the defect has let its disk lose writes that it had confirmed. "+
				"It gives up all its data.", is.Name)
		}
		if is.id != was.id {
			n.empty[i] = true
			delete(n.missed, i)
		}
		if n.empty[i] && is.Running {
			n.say(toneNote, "%s starts again, as a new node with an empty disk%s.", is.Name, still(is))
			delete(n.empty, i)
		}
	}
}

func (n *narrator) majorities(old, f *frame) {
	had := func(p labcluster.Partition) bool { return !lacksMajority(old.Partitions[p.ID]) }
	lost := f.where(func(p labcluster.Partition) bool {
		return had(p) && lacksMajority(p) && !slices.Contains(f.ruined, p.ID)
	})
	back := f.where(func(p labcluster.Partition) bool { return !had(p) && !lacksMajority(p) })
	lostText := "No majority is left for %s, so calls wait. That is on purpose: the missing nodes might be serving elsewhere, " +
		"and two masters would contradict each other."
	backText := "A majority is back for %s."
	if n.m.replicas == 1 {
		lostText = "The only copy of %s is out of reach, so calls wait. That is why real clusters keep three."
		backText = "The only copy of %s is back."
	}
	if len(lost) > 0 {
		n.say(toneWarn, lostText, partitions(lost))
	}
	if len(back) > 0 {
		n.say(toneOK, backText, partitions(back))
	}
}

const ruinCause = "The defect has let disks lose writes that they had confirmed, and too few copies are left to elect a master."

// outage explains a frame in which calls wait for a majority, and names the commands that help.
func outage(f *frame, replicas int) string {
	if len(f.ruined) > 0 {
		return fmt.Sprintf("Calls to %s get no answer, and no command helps. %s Start again.", partitions(f.ruined), ruinCause)
	}
	if len(f.where(lacksMajority)) == 0 {
		return ""
	}
	var remedies []string
	suggest := func(verb string, matches func(node) bool) {
		if names := f.names(matches); len(names) > 0 {
			remedies = append(remedies, verb+" "+english.List(names, nodesMax))
		}
	}
	suggest(restart, isDead)
	suggest(resume, func(n node) bool { return n.Paused })
	suggest(heal, func(n node) bool { return n.Isolated && replicas > 1 })
	why := "Calls wait, on purpose. A write is safe only on a majority of its copies, and too few are in reach."
	if replicas == 1 {
		why = "Calls wait, because the only copy of their partition is out of reach."
	}
	return fmt.Sprintf("%s You can %s.", why, strings.Join(remedies, ", or "))
}

// placement reports new masters and finished moves.
func (n *narrator) placement(old, f *frame) {
	n.moved = append(n.moved, f.where(func(p labcluster.Partition) bool {
		was := old.Partitions[p.ID]
		return len(was.Target) > 0 && len(p.Target) == 0 && !slices.Equal(was.Replicas, p.Replicas)
	})...)
	if len(n.elected)+len(n.handedOver)+len(n.moved) == 0 {
		return
	}
	n.quiet++
	if n.quiet <= quietTicks {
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
	n.quiet = 0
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
