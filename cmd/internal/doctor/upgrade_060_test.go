package doctor

import (
	"net"
	"net/http/httptest"
	"net/netip"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/delivery"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/noderun"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/ownaddress"
	"github.com/ringmaster/ringmaster/internal/schema"
)

func oldMember(name, api, peer string) apitypes.MemberStatus {
	return apitypes.MemberStatus{Name: name, NodeID: name, State: "alive", Level: ring.Level6, APIAddress: api, PeerAddress: peer}
}

// besideNode returns a doctor on the machine of the first member.
func besideNode(settings cluster.Config, members ...apitypes.MemberStatus) *doctor {
	first := &apitypes.Status{NodeID: members[0].NodeID, Access: apitypes.AccessRoles}
	return &doctor{
		Config{Node: &noderun.Settings{Config: settings}, Ports: settings},
		&nodeapi.Snapshot{First: first, Status: &operator.ClusterStatus{Members: members}},
	}
}

func TestUpgradeNamesTheNextAddress(t *testing.T) {
	// All routes start at the machine's second address.
	machine := ownaddress.Network{
		Assigned: func() []netip.Prefix {
			return []netip.Prefix{netip.MustParsePrefix("10.0.0.1/24"), netip.MustParsePrefix("10.1.0.1/24")}
		},
		Source:    func(netip.Addr) netip.Addr { return netip.MustParseAddr("10.1.0.1") },
		Interface: func(netip.Addr) net.Interface { return net.Interface{} },
	}
	check := func(settings cluster.Config, members ...apitypes.MemberStatus) Finding {
		return besideNode(settings, members...).checkNextAddress(t.Context(), machine)
	}
	const moves = "n1 advertises 10.0.0.1, and will advertise 10.1.0.1 after its upgrade"
	n1 := oldMember("n1", "10.0.0.1:7420", "10.0.0.1:7421")
	n2 := oldMember("n2", "10.0.0.2:7420", "10.0.0.2:7421")
	all := cluster.Config{Listen: ":7420", PeerListen: ":7421"}
	expectFinding(t, check(all, n1), Warning, moves)
	expectFinding(t, check(all, n1, n2), OK, "n1 keeps its address 10.0.0.1")
	expectFinding(t, check(all, n2), Skipped, "on this machine")
	expectFinding(t, check(cluster.Config{Listen: ":7420", PeerListen: ":7421", Join: []string{"10.1.0.1:7422"}}, n1, n2), Warning, moves)
	expectFinding(t, check(cluster.Config{Listen: ":7420", PeerListen: "10.0.0.1:7421"}, n1, n2), Warning, moves)
	expectFinding(t, check(cluster.Config{Listen: ":7420", PeerListen: ":7421", Advertise: "10.0.0.1"}, n1), OK, "keep its address")
	expectFinding(t, check(cluster.Config{Listen: "10.0.0.1:7420", PeerListen: "10.0.0.1:7421"}, n1), OK, "keep its address")
	n1.Level = node.Level
	expectFinding(t, check(all, n1), OK, "n1 is upgraded")
}

func TestUpgradeNamesMembersThatMissRevocations(t *testing.T) {
	server := httptest.NewServer(nil)
	defer server.Close()
	address := server.Listener.Addr().String()
	check := func(members ...apitypes.MemberStatus) Finding {
		return besideNode(cluster.Config{}, members...).checkClientPorts(t.Context())
	}
	n1 := oldMember("n1", address, address)
	n2 := oldMember("n2", address, address)
	expectFinding(t, check(n1, n2), OK, "running members")
	expectFinding(t, check(n1, oldMember("n2", address, "10.0.0.2:7421")), Warning, "no other machine can reach that address")
	server.Close()
	expectFinding(t, check(n1, n2), Warning, "n2 ("+address+"): connection refused, nothing listens there")
	n1.Level, n2.Level = node.Level, node.Level
	expectFinding(t, check(n1, n2), OK, "their peer ports")
}

func TestUpgradeNamesFeedsWithNewTypes(t *testing.T) {
	type empty = *emptypb.Empty
	actors.NewBucket[*timestamppb.Timestamp]("openings") // the kind's proto file lacks this type
	open := actors.NewCommand[empty, empty]("door", "Open")
	door := actors.Define("door", actors.On(open, func(_ *actors.Tx[empty], m empty) (empty, error) { return m, nil }))
	check := func(kind string, changes bool) Finding {
		s := &delivery.Status{Definition: delivery.Definition{Name: "copy", Kind: kind, Changes: changes}}
		return retypedFeeds([]*delivery.Status{s}, []*actors.Behavior{door})
	}
	expectFinding(t, check("door", true), Warning, "these buckets: openings")
	expectFinding(t, check("door", false), OK, "")
	expectFinding(t, check("cart", true), Warning, "lacks its kind cart")
	for name, test := range map[string]struct {
		bucket schema.Bucket
		want   bool
	}{
		"in the kind's files": {schema.Bucket{Near: true, InFiles: true}, false},
		"of another kind":     {schema.Bucket{}, false},
		"with two types":      {schema.Bucket{InFiles: true, Shared: make([]protoreflect.MessageType, 2)}, true},
	} {
		if got := mayBeRetyped(test.bucket); got != test.want {
			t.Errorf("a bucket %s: got %t", name, got)
		}
	}
}
