package doctor

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

// This file checks the ports of the members. An operator's machine needs only one of them, so what it cannot reach is a failure
// only if the cluster has a problem too, or if a node runs here.

// eachMember runs a check for all members at the same time, and returns its findings in their order.
func (d *doctor) eachMember(check func(*apitypes.MemberStatus) (f Finding, applies bool)) (findings []Finding) {
	members := d.Members()
	results := make([]*Finding, len(members))
	var running sync.WaitGroup
	for i, m := range members {
		running.Go(func() {
			if f, applies := check(m); applies {
				results[i] = &f
			}
		})
	}
	running.Wait()
	for _, f := range results {
		if f != nil {
			findings = append(findings, *f)
		}
	}
	return findings
}

func (d *doctor) checkAnswers(ctx context.Context) Finding {
	var relayed []string
	for _, m := range d.Members() {
		if d.Views[m.NodeID] != nil && m.NodeID != d.First.NodeID && d.Client.Relayed(ctx, m) {
			relayed = append(relayed, m.Name)
		}
	}
	findings := d.eachMember(func(m *apitypes.MemberStatus) (Finding, bool) {
		if d.Views[m.NodeID] != nil || m.APIAddress == "" {
			return Finding{}, false
		}
		return d.explainSilence(ctx, m), true
	})
	all := passed("%d of %s", len(d.Members()), term.Quantity(len(d.Members()), "member"))
	if len(relayed) > 0 {
		all.Detail += ", " + english.List(relayed, len(relayed)) + " through a relay"
	}
	return worstOr(findings, all)
}

// explainSilence returns the finding for a member that has not answered.
func (d *doctor) explainSilence(ctx context.Context, m *apitypes.MemberStatus) Finding {
	err := dial(ctx, m.APIAddress)
	runs := m.State == "alive" && m.Linked
	switch {
	case err != nil && runs && !(feature.Tunnels.At(m.Level) && feature.Tunnels.At(d.levelOfFirst())):
		return warning("upgrade all nodes, or run this command where their client ports are reachable",
			"%s (%s): %v; it runs, but earlier releases cannot relay", m.Name, m.APIAddress, err)
	case err != nil && !runs:
		return failure("start "+m.Name+", or open its ports in firewalls",
			"%s (%s): %v, and %s has lost contact with it", m.Name, m.APIAddress, err, d.First.Name)
	case err == nil:
		err = fmt.Errorf("accepts connections but does not answer within %v", nodeapi.PeerTimeout)
	}
	// The member may have a reason, such as access rules that differ.
	ctx, cancel := context.WithTimeout(ctx, nodeapi.PeerTimeout)
	defer cancel()
	_, _, answer := d.Client.Request(ctx, http.MethodGet, nodehttp.AddressOf(m), "/v1/status", "", nil)
	if problem, answered := errors.AsType[*nodeapi.ProblemError](answer); answered {
		return failure("see the log of "+m.Name, "%s (%s): %v", m.Name, m.APIAddress, problem)
	}
	return failure("start "+m.Name+", or open its ports in firewalls", "%s (%s): %v", m.Name, m.APIAddress, err)
}

// levelOfFirst is the feature level of the program of the node that answered first.
func (d *doctor) levelOfFirst() uint32 {
	for _, m := range d.Members() {
		if m.NodeID == d.First.NodeID {
			return m.Level
		}
	}
	return 0
}

// checkPorts connects to a port of each member that only nodes use.
func (d *doctor) checkPorts(ctx context.Context, port string, of func(*apitypes.MemberStatus) string) Finding {
	var mu sync.Mutex
	reached := map[string]bool{}
	findings := d.eachMember(func(m *apitypes.MemberStatus) (Finding, bool) {
		address := of(m)
		// The check "links" reports what the members cannot reach.
		unneeded := d.Node == nil && m.State == "alive" && (m.Linked || d.Views[m.NodeID] != nil)
		if address == "" {
			return Finding{}, false
		}
		if nodehttp.IsLoopback(address) && !nodehttp.IsLoopback(d.Client.Remote.Addrs[0]) {
			level := failure
			if unneeded {
				level = warning
			}
			fix := "restart " + m.Name + " with --advertise HOST"
			return level(fix, "%s advertises %s, which no other machine can reach", m.Name, address), true
		}
		err := dial(ctx, address)
		mu.Lock()
		defer mu.Unlock()
		reached[address] = err == nil
		fix := fmt.Sprintf("start %s, or open its %s in firewalls", m.Name, port)
		return failure(fix, "%s (%s): %v", m.Name, address, err), err != nil && !unneeded
	})
	var open, closed []string
	for _, m := range d.Members() {
		if reached[of(m)] {
			open = append(open, of(m))
		} else if of(m) != "" {
			closed = append(closed, of(m))
		}
	}
	if len(closed) > 0 {
		return worstOr(findings, skipped("this machine cannot reach %s, which matters only if a node runs here; "+
			"to check for one, add its --config FILE, or 'node' and its flags", strings.Join(closed, ", ")))
	}
	return worstOr(findings, passed("reachable from this machine: %s", strings.Join(open, ", ")))
}

func (d *doctor) checkServed(ctx context.Context) Finding {
	if d.Client.Scheme() != "https" {
		return skipped("the client port has no TLS")
	}
	return worst(d.eachMember(func(m *apitypes.MemberStatus) (Finding, bool) {
		view := d.Views[m.NodeID]
		if view == nil {
			return Finding{}, false
		}
		cert, err := d.served(ctx, m.APIAddress)
		_, invalid := errors.AsType[*tls.CertificateVerificationError](err)
		// On this machine, a loopback address may belong to another cluster.
		elsewhere := (!invalid || nodehttp.IsLoopback(m.APIAddress)) && d.Client.Relayed(ctx, m)
		switch {
		case elsewhere || (err != nil && !invalid):
			return reportedExpiry(m.Name, view), true
		case err != nil:
			return failure("see 'ringmaster certs --help'", "%s: %v", m.Name, err), true
		}
		return expiryFinding(m.Name+"'s certificate", cert), true
	}))
}

// reportedExpiry judges the certificate of a node that this machine cannot connect to.
func reportedExpiry(name string, view *apitypes.Status) Finding {
	for _, c := range view.Certificates {
		switch day := c.Expires.Format(time.DateOnly); {
		case c.Certificate != "node":
		case time.Now().After(c.Expires):
			return failure("renew it", "%s's certificate expired on %s", name, day)
		case c.Warning != "":
			return warning("renew it", "%s's certificate expires on %s", name, day)
		default:
			return passed("%s's certificate is valid until %s", name, day)
		}
	}
	return passed("%s reports no certificate", name)
}
