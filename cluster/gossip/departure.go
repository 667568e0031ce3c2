package gossip

import (
	"fmt"
	"time"

	"github.com/hashicorp/memberlist"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

// goodbye announces that a boot left on purpose. memberlist's own message about it may
// reach members before the updated record, and then stops the record from spreading. This
// message still spreads.
type goodbye struct {
	name    string
	message []byte
}

var _ memberlist.NamedBroadcast = goodbye{}

func newGoodbye(m Member) goodbye { return goodbye{memberName(&m), encodeDepartures([]Member{m})} }

// Invalidates leaves this to the queue, which keeps one message per name.
func (goodbye) Invalidates(memberlist.Broadcast) bool { return false }

func (g goodbye) Message() []byte { return g.message }

func (goodbye) Finished() {}

func (g goodbye) Name() string { return g.name }

// newGoodbyes returns the queue of announcements that this node passes on. Each is sent
// as often as the largest cluster needs, because they are rare and small.
func newGoodbyes(membersMax int) *memberlist.TransmitLimitedQueue {
	return &memberlist.TransmitLimitedQueue{
		NumNodes: func() int { return membersMax }, RetransmitMult: memberlist.DefaultLANConfig().RetransmitMult,
	}
}

// encodeDepartures encodes departures for a full synchronization.
func encodeDepartures(left []Member) []byte {
	if len(left) == 0 {
		return nil
	}
	m := &messages.GossipDepartures{Departures: make([]*messages.GossipDeparture, len(left))}
	for i := range left {
		m.Departures[i] = &messages.GossipDeparture{NodeId: left[i].NodeID, Boot: left[i].Boot}
	}
	b, err := proto.Marshal(m)
	if err != nil {
		// This only fails for text that is not UTF-8, and such IDs are not accepted.
		panic(err)
	}
	return b
}

// decodeDepartures decodes another node's known departures.
func decodeDepartures(b []byte) ([]record, error) {
	m := &messages.GossipDepartures{}
	if err := (proto.UnmarshalOptions{RecursionLimit: 10}).Unmarshal(b, m); err != nil {
		return nil, fmt.Errorf("departures: %w", err)
	}
	all := make([]record, len(m.GetDepartures()))
	for i, d := range m.GetDepartures() {
		all[i] = record{Member: Member{NodeID: d.GetNodeId(), Boot: d.GetBoot()}}
	}
	return all, nil
}

// Leave announces the departure, so that the others do not report a failure. The node
// remains reachable until Close.
func (g *Gossip) Leave(timeout time.Duration) error {
	// Half of the time is for the updated record, and half for memberlist's own message.
	if err := g.announce(true, timeout/2); err != nil {
		return err
	}
	g.life <- struct{}{}
	defer func() { <-g.life }()
	if g.closed || g.left {
		return nil
	}
	g.left = true
	if !g.staying() {
		timeout = 2 * g.config.GossipInterval
	}
	if err := g.list.Leave(timeout / 2); err != nil && g.staying() {
		return fmt.Errorf("leave gossip: %w; the others will report this node as failed", err)
	}
	return nil
}

// staying reports whether another member stays. If the whole cluster stops, there is no
// need to wait for the announcement.
func (g *Gossip) staying() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, m := range g.directory.members {
		if m.State == Alive && !m.leaving {
			return true
		}
	}
	return false
}
