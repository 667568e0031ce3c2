package gossip

import (
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// duplicatesMax limits the suspected duplicates that wait for a check.
const duplicatesMax = 16

// pingTries is how often a rival is pinged before it counts as dead. UDP may lose a single ping.
const pingTries = 3

// suspectDuplicate records a process that seems to run with this node's identity. The caller holds
// mu.
func (g *Gossip) suspectDuplicate(m Member) {
	if len(g.duplicates) < duplicatesMax && !g.resolved[conflictKey(&m)] {
		g.duplicates = append(g.duplicates, m)
	}
	g.searchNow()
}

func conflictKey(m *Member) string {
	return fmt.Sprintf("%s#%d@%s", m.NodeID, m.Boot, m.GossipAddress)
}

// resolveConflicts resolves conflicts about a name or a node ID, which must belong to one process
// only. It first pings the rival, because gossip reports dead nodes as alive for a while,
// and a dead node must not stop its successor.
func (g *Gossip) resolveConflicts() {
	g.mu.Lock()
	self := g.directory.self.Member
	rivals := g.directory.rivals()
	doubts := g.duplicates
	g.duplicates = nil
	g.mu.Unlock()
	for _, m := range rivals {
		g.resolveConflict(&m, yields(&self, &m),
			fmt.Errorf("%w: %q belongs to node %s at %s, which started first; choose another --name for this node, %s",
				ErrNameTaken, m.Name, m.NodeID, m.GossipAddress, self.NodeID))
	}
	for _, m := range doubts {
		older := m.Boot > self.Boot || (m.Boot == self.Boot && yields(&self, &m))
		g.resolveConflict(&m, older, copiedError(&m, &self))
	}
}

func (g *Gossip) resolveConflict(m *Member, yield bool, err error) {
	key := conflictKey(m)
	g.mu.Lock()
	done := g.resolved[key]
	g.mu.Unlock()
	if done || !g.isAlive(m) {
		return
	}
	g.mu.Lock()
	g.resolved[key] = true
	g.mu.Unlock()
	if !yield {
		g.config.Logger.Warn("another process uses this node's name or ID; it must stop",
			"peer", m.NodeID, "name", m.Name, "address", m.GossipAddress)
		return
	}
	g.mailbox.put(notice{kind: noticeConflictError, record: record{Member: *m}, err: err})
}

// isAlive pings a member directly.
func (g *Gossip) isAlive(m *Member) bool {
	host, port, err := net.SplitHostPort(m.GossipAddress)
	if err != nil {
		return false
	}
	number, err := strconv.Atoi(port)
	if err != nil {
		return false
	}
	address := &net.UDPAddr{IP: net.ParseIP(host), Port: number}
	for range pingTries {
		if g.ctx.Err() != nil {
			return false
		}
		began := time.Now()
		if _, err := g.list.Ping(memberName(m), address); err == nil {
			return true
		}
		// A refused packet fails immediately; still give the rival its time.
		if left := g.config.ProbeTimeout - time.Since(began); left > 0 {
			_ = sched.Sleep(g.ctx, left) // the loop checks the context
		}
	}
	return false
}
