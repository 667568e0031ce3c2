package doctor

import (
	"context"
	"crypto/x509"
	"errors"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/delivery"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/lineage"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/ownaddress"
	"github.com/ringmaster/ringmaster/internal/schema"
)

// checksFrom060 look for the cases under "From 0.6.0" in the upgrade guide. The check of the access tokens covers the access file.
var checksFrom060 = []check{
	{"upgrade: address", func(d *doctor, ctx context.Context) Finding {
		return d.checkNextAddress(ctx, ownaddress.ReadNetwork(ctx))
	}},
	{"upgrade: firewall", (*doctor).checkClientPorts},
	{"upgrade: feeds", (*doctor).checkFeeds},
	{"upgrade: others", func(*doctor, context.Context) Finding {
		return skipped("old nodes don't report whether you embed a node, run 'access revoke' from a script, return replies above 4 KiB, " +
			"or use the Python or TypeScript package; if you do, see \"From 0.6.0\" in the upgrade guide")
	}},
}

// isOld reports whether a member runs 0.6.0 or earlier.
func isOld(m *apitypes.MemberStatus) bool { return !feature.Tunnels.At(m.Level) }

// checkNextAddress makes the choice that this machine's node will make at its first start with the new program.
func (d *doctor) checkNextAddress(ctx context.Context, machine ownaddress.Network) Finding {
	if d.Node == nil {
		return skipped(unknownSettings)
	}
	var cert *x509.Certificate
	if d.Node.CertsDir != "" {
		cert = (&certdir.Dir{Path: d.Node.CertsDir}).NodeCertificate()
	}
	forPeers := ownaddress.ListensOnAll(d.Ports.PeerListen)
	chooses := d.Node.Advertise == "" && (forPeers || ownaddress.ListensOnAll(d.Ports.Listen))
	if !chooses || lineage.IsSelfIssued(cert) {
		return passed("the node's settings keep its address")
	}
	members := d.Members()
	at := slices.IndexFunc(members, func(m *apitypes.MemberStatus) bool {
		return portOf(m.PeerAddress) == portOf(d.Ports.PeerListen) && machine.Has(ownaddress.IPOf(m.PeerAddress))
	})
	switch {
	case at < 0:
		return skipped("no member has the peer port %s on this machine", portOf(d.Ports.PeerListen))
	case !isOld(members[at]):
		return passed("%s is upgraded", members[at].Name)
	}
	own := members[at]
	current := ownaddress.IPOf(own.APIAddress)
	var e ownaddress.Evidence
	if cert != nil {
		e.Certified = func(ip netip.Addr) bool { return cert.VerifyHostname(ip.String()) == nil }
	}
	// If a flag names the address for peers, they say nothing about the address for clients.
	if forPeers {
		current = ownaddress.IPOf(own.PeerAddress)
		e.Join = ownaddress.Addrs(ownaddress.Resolve(ctx, d.Node.Join))
		if len(members) > 1 {
			e.Worked = current
		}
	}
	if next := ownaddress.Choose(machine, e).Addr; next != current {
		return warning("to keep the address, start the new version with --advertise "+current.String(),
			"%s advertises %s, and will advertise %s after its upgrade", own.Name, current, next)
	}
	return passed("%s keeps its address %s", own.Name, current)
}

func portOf(address string) string {
	_, port, _ := net.SplitHostPort(address) // a malformed address matches no port
	return port
}

// checkClientPorts connects to the ports through which old nodes pass on revocations. Only a node's machine can tell.
func (d *doctor) checkClientPorts(ctx context.Context) Finding {
	switch {
	case !slices.ContainsFunc(d.Members(), isOld):
		return passed("all nodes pass on revocations through their peer ports")
	case d.First.Access == apitypes.AccessOpen:
		return passed("the nodes have no access file, so there are no revocations to pass on")
	case d.Node == nil:
		return skipped(unknownSettings)
	}
	findings := d.eachMember(func(m *apitypes.MemberStatus) (Finding, bool) {
		if m.NodeID == d.First.NodeID || m.State != "alive" {
			return Finding{}, false // "members answer" reports those that are down
		}
		err := errors.New("no other machine can reach that address")
		if !nodehttp.IsLoopback(m.APIAddress) || nodehttp.IsLoopback(m.PeerAddress) {
			err = dial(ctx, m.APIAddress)
		}
		return warning("until all nodes are upgraded, run 'ringmaster access revoke' on each of them, also for earlier revocations",
			"revocations on this machine may not reach %s (%s): %v", m.Name, m.APIAddress, err), err != nil
	})
	return worstOr(findings, passed("this machine reaches the client ports of the running members"))
}

func (d *doctor) checkFeeds(ctx context.Context) Finding {
	if !slices.ContainsFunc(d.Members(), isOld) {
		return passed("all nodes are upgraded")
	}
	list, err := nodeapi.Get[delivery.List](ctx, d.Client, delivery.Path)
	if err != nil {
		cause, _, _ := strings.Cut(err.Error(), "\n")
		return skipped("cannot list the subscriptions: %s", cause)
	}
	return retypedFeeds(list.Subscriptions, d.Behaviors)
}

// mayBeRetyped reports whether 0.6.0 did not find a bucket's type, or may have confused it. That release took any token of the
// bucket's name whose type was in the kind's proto files.
func mayBeRetyped(b schema.Bucket) bool { return len(b.Shared) > 0 || (b.Near && !b.InFiles) }

// retypedFeeds names the change feeds that may start a new copy, because the JSON form of their values changes.
func retypedFeeds(subscriptions []*delivery.Status, behaviors []*actors.Behavior) Finding {
	var findings []Finding
	for _, s := range subscriptions {
		if !s.Changes {
			continue
		}
		at := slices.IndexFunc(behaviors, func(b *actors.Behavior) bool { return b.Kind() == s.Kind })
		if at < 0 {
			findings = append(findings, warning("run this command with the new build of your own program",
				"feed %s may send all its data once more; this program lacks its kind %s", s.Name, s.Kind))
			continue
		}
		buckets := schema.Buckets(behaviors[at])
		maps.DeleteFunc(buckets, func(_ string, b schema.Bucket) bool { return !mayBeRetyped(b) })
		if len(buckets) > 0 {
			findings = append(findings,
				warning("prepare the endpoint for a new copy; export the kind, and check that its entries have the field 'value'",
					"feed %s may send all its data once more, because the old version may lack the right type for these buckets: %s",
					s.Name, strings.Join(slices.Sorted(maps.Keys(buckets)), ", ")))
		}
	}
	return worstOr(findings, passed("no change feed has a bucket whose type changes"))
}
