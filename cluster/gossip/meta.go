package gossip

import (
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

// record is a node's own announcement.
type record struct {
	Member
	// leaving: its next silence is a departure, not a failure.
	leaving bool
	// goodbye: the departure was announced to others.
	goodbye bool
	// ahead is the clock difference of the newest answered probe; nil: unknown.
	ahead *time.Duration
}

// encodeMeta encodes a record as memberlist's metadata.
func encodeMeta(r record) ([]byte, error) {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(&messages.GossipMeta{
		Member: &messages.Member{
			NodeId: r.NodeID, Name: r.Name, Zone: r.Zone, Weight: r.Weight, Boot: r.Boot, Version: r.Version, Level: r.Level,
			ApiAddress: r.APIAddress, PeerAddress: r.PeerAddress, GossipAddress: r.GossipAddress, Loops: r.Loops,
		},
		ClusterId: r.ClusterID, Expect: r.Expect, Started: r.Started.UnixNano(), Leaving: r.leaving,
	})
	if err != nil {
		return nil, fmt.Errorf("encode the node's gossip record: %w", err)
	}
	if len(b) > memberlist.MetaMaxSize {
		return nil, fmt.Errorf("the node's gossip record has %d bytes, the limit is %d: shorten its name, zone, version or addresses",
			len(b), memberlist.MetaMaxSize)
	}
	return b, nil
}

// decodeMeta decodes and validates another node's metadata.
func decodeMeta(b []byte) (record, error) {
	if len(b) > memberlist.MetaMaxSize {
		return record{}, fmt.Errorf("gossip record has %d bytes, the limit is %d", len(b), memberlist.MetaMaxSize)
	}
	meta := &messages.GossipMeta{}
	if err := (proto.UnmarshalOptions{RecursionLimit: 10}).Unmarshal(b, meta); err != nil {
		return record{}, fmt.Errorf("gossip record: %w", err)
	}
	m := meta.GetMember()
	r := record{
		Member: Member{
			NodeID: m.GetNodeId(), Name: m.GetName(), Boot: m.GetBoot(), ClusterID: meta.GetClusterId(),
			APIAddress: m.GetApiAddress(), PeerAddress: m.GetPeerAddress(), GossipAddress: m.GetGossipAddress(),
			Zone: m.GetZone(), Version: m.GetVersion(), Weight: m.GetWeight(), Level: m.GetLevel(), Expect: meta.GetExpect(),
			Started: time.Unix(0, meta.GetStarted()), Loops: m.GetLoops(),
		},
		leaving: meta.GetLeaving(),
	}
	if !identityOK(r.NodeID) || !identityOK(r.Name) {
		return record{}, fmt.Errorf("gossip record: node ID %q or name %q is empty, too long or contains a #", r.NodeID, r.Name)
	}
	for _, address := range []string{r.APIAddress, r.PeerAddress, r.GossipAddress} {
		if err := checkAddress(address); err != nil {
			return record{}, fmt.Errorf("gossip record of %s: %w", r.Name, err)
		}
	}
	return r, nil
}

func identityOK(s string) bool {
	if s == "" || len(s) > identityMax {
		return false
	}
	return !strings.ContainsFunc(s, func(c rune) bool { return c == '#' || c < ' ' || c == 0x7f })
}

// checkAddress accepts host:port, or an empty string.
func checkAddress(address string) error {
	if address == "" {
		return nil
	}
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		return fmt.Errorf("address %q is not host:port", address)
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return fmt.Errorf("address %q has no port from 1 to 65535", address)
	}
	return nil
}

// memberName returns the name under which a boot of a node gossips.
func memberName(m *Member) string {
	short := m.NodeID[max(0, len(m.NodeID)-6):]
	return fmt.Sprintf("%s#%d#%s", m.Name, m.Boot, short)
}
