package gossip

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/hashicorp/memberlist"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

// delegate receives memberlist's callbacks. Every method copies its data and returns;
// none calls memberlist.
type delegate struct{ g *Gossip }

var (
	_ memberlist.Delegate         = delegate{}
	_ memberlist.EventDelegate    = delegate{}
	_ memberlist.AliveDelegate    = delegate{}
	_ memberlist.ConflictDelegate = delegate{}
	_ memberlist.PingDelegate     = delegate{}
)

// NodeMeta returns this node's own record.
func (d delegate) NodeMeta(int) []byte { return *d.g.meta.Load() }

// NotifyMsg receives announcements of departures.
func (d delegate) NotifyMsg(b []byte) { d.hearDepartures(b) }

// GetBroadcasts returns announcements of departures to pass on.
func (d delegate) GetBroadcasts(overhead, limit int) [][]byte {
	return d.g.goodbyes.GetBroadcasts(overhead, limit)
}

// LocalState returns the known departures, for a full synchronization. A join also exchanges the
// clocks, because either node may become a master before its first probe.
func (d delegate) LocalState(join bool) []byte {
	d.g.mu.Lock()
	b := encodeDepartures(d.g.directory.departures())
	d.g.mu.Unlock()
	if join {
		// Appended fields merge into the message. The ID is UTF-8, so this cannot fail.
		b, _ = proto.MarshalOptions{}.MarshalAppend(b, &messages.GossipDepartures{Sender: d.g.config.NodeID, Clock: d.g.config.Clock()})
	}
	return b
}

// MergeRemoteState receives another node's LocalState.
func (d delegate) MergeRemoteState(b []byte, _ bool) {
	d.hearDepartures(b)
	m := &messages.GossipDepartures{}
	if d.g.config.Probed != nil && proto.Unmarshal(b, m) == nil && m.GetSender() != "" && m.GetSender() != d.g.config.NodeID {
		d.g.config.Probed(m.GetSender(), m.GetClock())
	}
}

func (d delegate) hearDepartures(b []byte) {
	all, err := decodeDepartures(b)
	if err != nil {
		d.g.config.Logger.Warn("invalid departures in gossip", "cause", err)
		return
	}
	for _, r := range all {
		d.g.mailbox.put(notice{kind: noticeLeft, record: r})
	}
}

// NotifyAlive refuses members of other clusters, which nodes without a cluster would pass
// on.
func (d delegate) NotifyAlive(n *memberlist.Node) error {
	r, err := read(n)
	if err != nil {
		return err
	}
	if r.NodeID == d.g.config.NodeID {
		return nil
	}
	ours := d.g.config.ClusterID()
	if ours != "" && r.ClusterID != "" && r.ClusterID != ours {
		d.g.config.MetCluster(r.ClusterID, r.GossipAddress)
		return fmt.Errorf("%w: %s belongs to %s and this node to %s", ErrOtherCluster, r.Name, r.ClusterID, ours)
	}
	return d.g.checkCapacity(r.NodeID)
}

// NotifyJoin reports a member that is alive.
func (d delegate) NotifyJoin(n *memberlist.Node) { d.report(noticeAlive, n) }

// NotifyUpdate reports a member's new record.
func (d delegate) NotifyUpdate(n *memberlist.Node) { d.report(noticeAlive, n) }

// NotifyLeave reports a member that failed or left.
func (d delegate) NotifyLeave(n *memberlist.Node) { d.report(noticeGone, n) }

// NotifyConflict reports two addresses for one boot of a node.
func (d delegate) NotifyConflict(_, other *memberlist.Node) {
	if other.Name == d.g.name {
		d.report(noticeConflict, other)
	}
}

// AckPayload adds this node's clock to the answer of a probe: nanoseconds since 1970, 8
// bytes, big endian. Later versions may append more.
func (d delegate) AckPayload() []byte {
	return binary.BigEndian.AppendUint64(nil, uint64(d.g.config.Clock()))
}

// NotifyPingComplete reports an answered probe. The other clock was read about half a
// round trip ago.
func (d delegate) NotifyPingComplete(n *memberlist.Node, rtt time.Duration, payload []byte) {
	now := d.g.config.Clock()
	r, err := read(n)
	if err != nil {
		return
	}
	answer := notice{kind: noticeAnswered, record: r, rtt: rtt}
	if len(payload) >= 8 {
		clock := int64(binary.BigEndian.Uint64(payload)) + int64(rtt/2)
		answer.ahead = new(time.Duration(clock - now))
		if d.g.config.Probed != nil {
			d.g.config.Probed(r.NodeID, clock)
		}
	}
	d.g.mailbox.put(answer)
}

func (d delegate) report(kind noticeKind, n *memberlist.Node) {
	if r, err := read(n); err == nil {
		d.g.mailbox.put(notice{kind: kind, record: r})
	}
}

// read copies a node's record. Its gossip address is the one where memberlist reaches it,
// and its name must match its record.
func read(n *memberlist.Node) (record, error) {
	r, err := decodeMeta(n.Meta)
	if err != nil {
		return record{}, err
	}
	if want := memberName(&r.Member); n.Name != want {
		return record{}, fmt.Errorf("member %q has the record of %q", n.Name, want)
	}
	r.GossipAddress = n.Address()
	return r, nil
}
