package gossip

import (
	"context"
	"fmt"

	"github.com/ringmaster/ringmaster/messages"
)

// A copied data directory gives two processes one node ID. The second one must stop
// before the others learn of it: if it has the higher boot number, they would consider it
// the newer start of the node and drop the first one. Therefore the node that admits it
// reports the other process before any membership is exchanged, and the new process
// checks whether the other one is alive.

// record returns this node's own record.
func (g *Gossip) record() record {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.directory.self
}

// rivalOf returns another live process with the node ID of the sender of a hello; nil: there is
// none.
func (g *Gossip) rivalOf(h *messages.GossipHello) *messages.Member {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.directory == nil {
		return nil // this node has only started to listen
	}
	m := g.directory.members[h.GetNodeId()]
	if h.GetNodeId() == g.directory.self.NodeID {
		m = &g.directory.self
	}
	if m == nil || m.State != Alive || m.leaving || m.Started.UnixNano() == h.GetStarted() {
		return nil
	}
	return &messages.Member{NodeId: m.NodeID, Name: m.Name, Boot: m.Boot, GossipAddress: m.GossipAddress}
}

// checkRival returns an error if another live process had this node's ID first. It has no effect
// after this node was admitted; see setIntroduced.
func (g *Gossip) checkRival(rival *messages.Member) error {
	select {
	case <-g.introduced:
		return g.copied // a rejected copy must not join through another address
	default:
	}
	self := g.record()
	// Two processes cannot share an address: an earlier start of this node used it.
	if rival == nil || rival.GetNodeId() != self.NodeID || rival.GetGossipAddress() == self.GossipAddress {
		return nil
	}
	there := g.streams.requestRival(rival.GetGossipAddress())
	if there.GetNodeId() != self.NodeID {
		return nil
	}
	m := Member{NodeID: self.NodeID, Boot: there.GetBoot(), GossipAddress: there.GetGossipAddress()}
	return copiedError(&m, &self.Member)
}

func copiedError(m, self *Member) error {
	return fmt.Errorf("%w: node %s also runs at %s (boot %d, this is boot %d): "+
		"one data directory is a copy of the other; keep both, and start one of the nodes with another, empty --data-dir",
		ErrNodeIDTaken, m.NodeID, m.GossipAddress, m.Boot, self.Boot)
}

// setIntroduced records the result of the first introduction.
func (g *Gossip) setIntroduced(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	select {
	case <-g.introduced:
	default:
		g.copied = err
		close(g.introduced)
		g.mailbox.put(notice{kind: noticeIntroduced})
	}
}

// Searched reports whether the first search for members has ended as [Gossip.Introduced] describes, and
// [Config.Notify] has returned for each member that it found.
func (g *Gossip) Searched() bool { return g.searched.Load() }

// Introduced waits until a member has admitted this node, or until none of the nodes to
// join was reachable. It returns an error that wraps ErrNodeIDTaken if this node's data
// directory is a copy of a running node's directory.
func (g *Gossip) Introduced(ctx context.Context) error {
	select {
	case <-g.introduced:
		g.mu.Lock()
		defer g.mu.Unlock()
		return g.copied
	case <-ctx.Done():
		return nil
	}
}
