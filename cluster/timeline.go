package cluster

import (
	"net/http"
	"path/filepath"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/timeline"
	"github.com/ringmaster/ringmaster/messages"
)

// journalFile has the node's part of the cluster's history, in the data directory.
const journalFile = "history.json"

// openJournal continues the journal with this start.
func (n *Node) openJournal() error {
	if n.cfg.Dir != "" {
		n.journal.Load(filepath.Join(n.cfg.Dir, journalFile), n.logger)
	}
	n.recordStart(n.self)
	return nil
}

func (n *Node) recordStart(m *messages.Member) {
	n.journal.Add(timeline.Observation{Time: time.Now(), Change: timeline.Started, Node: m.GetName(), Boot: m.GetBoot(), Version: m.GetVersion()})
}

// recordRestarts records the members whose boot changed in the table since the last tick.
func (n *Node) recordRestarts() {
	before, table := n.journaled, n.engine.Table()
	if table == before {
		return
	}
	n.journaled = table
	for _, m := range table.GetMembers() {
		if old := ring.MemberByID(before, m.GetNodeId()); old != nil && old.GetBoot() < m.GetBoot() {
			n.recordStart(m)
		}
	}
}

func (n *Node) recordStop(nodeID string) { n.record(nodeID, timeline.Stopped) }

// recordLink ignores nodes that this process has never reached: they may still be starting.
func (n *Node) recordLink(nodeID string, up bool) {
	if up {
		n.reached.Store(nodeID, true)
		n.record(nodeID, timeline.LinkUp)
	} else if _, was := n.reached.LoadAndDelete(nodeID); was {
		n.record(nodeID, timeline.LinkDown)
	}
}

// record ignores nodes that are not members.
func (n *Node) record(nodeID string, change timeline.Change) {
	if m := ring.MemberByID(n.engine.Table(), nodeID); m != nil {
		n.journal.Add(timeline.Observation{Time: time.Now(), Change: change, Node: m.GetName()})
	}
}

// timeline returns a reader of the cluster's history.
func (n *Node) timeline(others http.RoundTripper) *timeline.Reader {
	return &timeline.Reader{
		Own: n.timelineReport, Masterships: n.masterships.list, Get: n.peerAPI(others).Get,
		Others: func() map[string]string {
			addresses := map[string]string{}
			for _, m := range n.engine.Table().GetMembers() {
				if m.GetNodeId() != n.ID() {
					addresses[m.GetName()] = m.GetApiAddress()
				}
			}
			return addresses
		},
	}
}

func (n *Node) timelineReport() *timeline.Report {
	return &timeline.Report{Node: n.Name(), Started: n.started, Observations: n.journal.List(), Actions: n.audit.Newest(time.Time{})}
}

// timelineRevision changes whenever this node records something for the history.
func (n *Node) timelineRevision() uint64 {
	return n.journal.Revision() + n.masterships.revision() + n.audit.Revision()
}
