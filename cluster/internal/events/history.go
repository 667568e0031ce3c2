package events

import (
	"context"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/timeline"
	"github.com/ringmaster/ringmaster/messages"
)

// A History records the starts, stops, lost links and changes of masters that one node sees. It is safe for
// concurrent use, except for Tick.
//
// Each node records by itself, without consensus, so that the history also covers times without a
// majority. Package timeline merges the records of all nodes.
type History struct {
	// Journal records the starts, stops and lost links, and Masterships the changes of masters.
	Journal     timeline.Journal
	Masterships Masterships
	// Interrupted means that the node's previous process ended without beginning to stop, for example with its machine.
	Interrupted bool

	self  *messages.Member
	table func() *messages.Table
	// previous is the table of the last tick.
	previous *messages.Table
	// linked is the set of IDs of the nodes to which this node has a link.
	linked sync.Map
}

// journalFile stores the node's part of the cluster's history, in the data directory.
const journalFile = "history.json"

// OpenHistory continues the journal in a data directory with the start of self. Without a directory, the
// journal is only in memory.
func OpenHistory(dir string, self *messages.Member, table func() *messages.Table, logger *slog.Logger) *History {
	r := &History{self: self, table: table}
	if dir != "" {
		r.Journal.Load(filepath.Join(dir, journalFile), logger)
	}
	for _, o := range r.Journal.List() {
		if o.Node == self.GetName() {
			r.Interrupted = o.Change == timeline.Started
		}
	}
	r.recordStart(self)
	return r
}

// Tick records restarts of members and changes of masters. It reports whether the route is new.
func (r *History) Tick(route *messages.Route, table *messages.Table, now time.Time) (changed bool) {
	if table != r.previous {
		for _, m := range table.GetMembers() {
			if old := ring.MemberByID(r.previous, m.GetNodeId()); old != nil && old.GetBoot() < m.GetBoot() {
				r.recordStart(m)
			}
		}
		r.previous = table
	}
	return r.Masterships.check(route, table, now)
}

func (r *History) recordStart(m *messages.Member) {
	r.Journal.Add(timeline.Observation{
		Time: time.Now(), Change: timeline.Started, Node: m.GetName(), Boot: m.GetBoot(), Version: m.GetVersion(),
	})
}

// Stopped records that a node has stopped gracefully.
func (r *History) Stopped(nodeID string) { r.record(nodeID, timeline.Stopped) }

// LinkChanged records a change of a link. It ignores nodes that this process has never reached,
// because they may still be starting.
func (r *History) LinkChanged(nodeID string, up bool) {
	if up {
		r.linked.Store(nodeID, true)
		r.record(nodeID, timeline.LinkUp)
	} else if _, was := r.linked.LoadAndDelete(nodeID); was {
		r.record(nodeID, timeline.LinkDown)
	}
}

// record ignores nodes that are not members.
func (r *History) record(nodeID string, change timeline.Change) {
	if m := ring.MemberByID(r.table(), nodeID); m != nil {
		r.Journal.Add(timeline.Observation{Time: time.Now(), Change: change, Node: m.GetName()})
	}
}

// Linked reports whether the last change of the link to a node brought it up.
func (r *History) Linked(nodeID string) bool {
	_, ok := r.linked.Load(nodeID)
	return ok
}

// Timeline returns a reader of the whole cluster's history. This node's part also has its start time
// and the actions in its audit log. get requests JSON from another member.
func (r *History) Timeline(
	started time.Time, audit *access.AuditLog, get func(ctx context.Context, address, path string, into any) error,
) *timeline.Reader {
	return &timeline.Reader{
		Masterships: r.Masterships.List, Get: get,
		Own: func() *timeline.Report {
			return &timeline.Report{
				Node: r.self.GetName(), Started: started, Observations: r.Journal.List(), Actions: audit.Newest(time.Time{}),
			}
		},
		Others: func() map[string]string {
			addresses := map[string]string{}
			for _, m := range r.table().GetMembers() {
				if m.GetNodeId() != r.self.GetNodeId() {
					addresses[m.GetName()] = m.GetApiAddress()
				}
			}
			return addresses
		},
	}
}

// Revision changes whenever something is recorded.
func (r *History) Revision() uint64 { return r.Journal.Revision() + r.Masterships.revision() }
