package gossip

import (
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// notice is a copy of a callback's data from memberlist.
type notice struct {
	kind   noticeKind
	record record
	rtt    time.Duration
	// ahead is how far the other clock is ahead; nil: unknown.
	ahead *time.Duration
	err   error
}

type noticeKind uint8

const (
	noticeAlive noticeKind = iota
	noticeGone
	noticeLeft
	noticeAnswered
	noticeConflict
	noticeConflictError
	noticeIntroduced
)

// mailbox passes notices to the goroutine that handles them. memberlist calls back while
// it holds its lock, so put never blocks.
type mailbox struct {
	mu    sync.Mutex
	queue []notice
	// wake has capacity for one signal: the mailbox was empty.
	wake chan struct{}
}

func newMailbox() *mailbox { return &mailbox{wake: make(chan struct{}, 1)} }

func (m *mailbox) put(n notice) {
	m.mu.Lock()
	m.queue = append(m.queue, n)
	m.mu.Unlock()
	sched.Notify(m.wake)
}

func (m *mailbox) takeAll() []notice {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := m.queue
	m.queue = nil
	return all
}

// dispatch handles notices, one at a time.
func (g *Gossip) dispatch() {
	for {
		select {
		case <-g.mailbox.wake:
		case <-g.ctx.Done():
			return
		}
		for _, n := range g.mailbox.takeAll() {
			e := g.apply(n)
			if e.Kind == 0 || g.ctx.Err() != nil {
				continue
			}
			g.log(e)
			g.config.Notify(e)
		}
	}
}

// apply updates the directory with a notice.
func (g *Gossip) apply(n notice) Event {
	g.mu.Lock()
	defer g.mu.Unlock()
	self := &g.directory.self.Member
	switch n.kind {
	case noticeAlive:
		r := n.record
		if r.NodeID == self.NodeID && (r.Boot > self.Boot || (r.Boot == self.Boot && !r.Started.Equal(self.Started))) {
			g.suspectDuplicate(r.Member)
		}
		if r.Name == self.Name && r.NodeID != self.NodeID {
			g.searchNow()
		}
		return g.directory.alive(r)
	case noticeGone:
		return g.directory.gone(n.record)
	case noticeLeft:
		if m := g.directory.markAnnounced(n.record); m != nil {
			g.goodbyes.QueueBroadcast(newGoodbye(*m))
		}
		return g.directory.left(n.record)
	case noticeAnswered:
		g.directory.answered(n)
	case noticeConflict:
		g.suspectDuplicate(n.record.Member)
	case noticeConflictError:
		return Event{Kind: Trouble, Member: n.record.Member, Err: n.err}
	case noticeIntroduced:
		g.searched.Store(true)
	}
	return Event{}
}

func (g *Gossip) log(e Event) {
	m := e.Member
	switch e.Kind {
	case Trouble:
		g.config.Logger.Error("gossip conflict", "cause", e.Err)
	case MemberFailed:
		g.config.Logger.Warn("member failed", "peer", m.NodeID, "name", m.Name, "boot", m.Boot, "address", m.GossipAddress)
	default:
		g.config.Logger.Info("member changed",
			"event", e.Kind.String(), "peer", m.NodeID, "name", m.Name, "boot", m.Boot, "address", m.GossipAddress)
	}
}
