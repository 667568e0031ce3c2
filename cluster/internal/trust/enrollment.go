package trust

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"slices"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/enroll"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/keyring"
	"github.com/ringmaster/ringmaster/cluster/renewal"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/messages"
)

// This file serves the routes by which nodes get their secrets: joining with a token,
// renewing a certificate and changing the gossip keys.
//
// Packages enroll, renewal and keyring implement the protocols. This file gives them the node's view of
// the members, which includes nodes that gossip sees and that are about to join.

// EnrollmentConfig holds the parts of a node that the routes use.
type EnrollmentConfig struct {
	Self    *messages.Member
	TLS     *TLS
	Audit   *access.AuditLog
	Members Members
	Gossip  *gossip.Gossip
	Keyring *keyring.Node
	Status  func(context.Context) (*apitypes.Status, error)
	Logger  *slog.Logger
}

// EnrollmentRoutes returns the handlers by method and path, for api.Config.Routes.
func EnrollmentRoutes(c *EnrollmentConfig) map[string]http.Handler {
	keys := &keyring.Cluster{Own: c.Keyring, Peers: c.peers, Do: c.TLS.OneShotTransport().RoundTrip, TLS: c.TLS.Secure()}
	joins := &enroll.Server{
		Node: c.info, Peers: c.forward, Audit: c.Audit, Logger: c.Logger,
		Dir: c.TLS.Dir(), Secure: c.TLS.Secure(), Open: c.TLS.Policy != nil, Policy: c.TLS.Policy,
	}
	renewals := &renewal.Server{Dir: c.TLS.Dir(), Names: c.names}
	all := keys.Routes()
	maps.Copy(all, joins.Routes())
	maps.Copy(all, renewals.Routes())
	return all
}

// names returns the names and IDs for which members may renew certificates.
func (c *EnrollmentConfig) names() []string {
	var names []string
	for _, m := range c.Members.Table().GetMembers() {
		names = append(names, m.GetName(), m.GetNodeId())
	}
	return names
}

// joinAddressesMax limits the gossip addresses that a new node receives.
const joinAddressesMax = 5

// info returns what new nodes need to know.
func (c *EnrollmentConfig) info() enroll.NodeInfo {
	info := enroll.NodeInfo{
		Name: c.Self.GetName(), Address: c.Self.GetApiAddress(), Gossip: []string{c.Self.GetGossipAddress()}, GossipKeys: c.Gossip.Keys(),
	}
	table := c.Members.Table()
	for _, m := range table.GetMembers() {
		info.Members = append(info.Members, enroll.MemberInfo{
			Name: m.GetName(), NodeID: m.GetNodeId(), Address: m.GetApiAddress(), Running: c.Members.Linked(m.GetNodeId()),
		})
	}
	for _, m := range c.Gossip.Members() {
		if m.State != gossip.Alive {
			continue
		}
		if !m.Self && len(info.Gossip) < joinAddressesMax {
			info.Gossip = append(info.Gossip, m.GossipAddress)
		}
		if i := slices.IndexFunc(info.Members, func(known enroll.MemberInfo) bool { return known.NodeID == m.NodeID }); i >= 0 {
			info.Members[i].Running = true
		} else {
			info.Members = append(info.Members, enroll.MemberInfo{Name: m.Name, NodeID: m.NodeID, Address: m.APIAddress, Running: true})
		}
	}
	for _, f := range table.GetFormer() {
		info.Members = append(info.Members, enroll.MemberInfo{Name: f.GetName(), NodeID: f.GetNodeId()})
	}
	return info
}

// forward sends a request to the other members until one accepts it. If none does, the error names those that were not reached.
func (c *EnrollmentConfig) forward(r *http.Request, body []byte, accept func(*http.Response) bool) error {
	peers, err := c.peers(r.Context())
	if err != nil {
		return err
	}
	var unanswered unansweredError
	for _, p := range peers {
		if p.Self {
			continue
		}
		answered, accepted := false, false
		if !p.Down {
			answered, accepted = c.forwardTo(p.Address, r, body, accept)
		}
		if accepted {
			return nil
		}
		if !answered {
			unanswered = append(unanswered, p.Name)
		}
	}
	return unanswered
}

func (c *EnrollmentConfig) forwardTo(address string, r *http.Request, body []byte, accept func(*http.Response) bool) (answered, ok bool) {
	ctx, cancel := context.WithTimeout(r.Context(), shareTimeout)
	defer cancel()
	next := r.Clone(ctx)
	next.RequestURI = ""
	next.URL.Host = address
	next.Host = address
	next.URL.Scheme = nodehttp.Client{Secure: c.TLS.Secure()}.Scheme()
	next.Body = io.NopCloser(bytes.NewReader(body))
	next.ContentLength = int64(len(body))
	resp, err := c.TLS.OneShotTransport().RoundTrip(next)
	if err != nil {
		return false, false // another member may answer
	}
	defer resp.Body.Close()
	return true, accept(resp)
}

// unansweredError is the error of a request that no member has accepted. It lists those that did not answer.
type unansweredError []string

func (unansweredError) Error() string { return "no member accepted the request" }

// Unanswered is for package enroll.
func (e unansweredError) Unanswered() []string { return e }

// peers returns the members of the cluster, and nodes that are about to join it.
func (c *EnrollmentConfig) peers(ctx context.Context) ([]keyring.Peer, error) {
	status, err := c.Status(ctx)
	if err != nil {
		return nil, err
	}
	var peers []keyring.Peer
	for i := range status.Members {
		m := &status.Members[i]
		alive := m.State == "alive"
		if m.Standing == apitypes.StandingFormer || (!alive && ring.MemberByID(c.Members.Table(), m.NodeID) == nil) {
			continue
		}
		peers = append(peers, keyring.Peer{
			Name: m.Name, NodeID: m.NodeID, Address: addressOf(m.APIAddress, m.PeerAddress),
			Self: m.Self, Down: !m.Self && !alive && !m.Linked,
		})
	}
	return peers, nil
}
