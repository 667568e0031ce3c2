package cluster

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"slices"

	"github.com/ringmaster/ringmaster/cluster/enroll"
	"github.com/ringmaster/ringmaster/cluster/gossip"
)

// joinAddressesMax limits the gossip addresses that a new node receives.
const joinAddressesMax = 5

// enrollRoutes are the routes for join tokens and new nodes.
func (n *Node) enrollRoutes() map[string]http.Handler {
	s := &enroll.Server{
		Node: n.enrollInfo, Peers: n.passOn, Audit: n.audit, Logger: n.logger,
		Secure: n.cfg.currentAPITLS() != nil, Open: n.access != nil, Policy: n.access,
	}
	if n.cfg.Certificates != nil {
		s.Dir = n.cfg.Certificates.Dir()
	}
	return s.Routes()
}

// enrollInfo returns what new nodes need to know.
func (n *Node) enrollInfo() enroll.NodeInfo {
	info := enroll.NodeInfo{Name: n.Name(), Address: n.Addr(), Gossip: []string{n.GossipAddr()}, GossipKeys: n.gossip.Keys()}
	table := n.table()
	for _, m := range table.GetMembers() {
		info.Members = append(info.Members, enroll.MemberInfo{Name: m.GetName(), NodeID: m.GetNodeId(), Address: m.GetApiAddress(), Running: n.linked(m.GetNodeId())})
	}
	for _, m := range n.gossip.Members() {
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

// passOn sends a request to the other members until one accepts it.
func (n *Node) passOn(r *http.Request, body []byte, accept func(*http.Response) bool) error {
	peers, err := n.peers(r.Context())
	if err != nil {
		return err
	}
	others := n.cfg.forward()
	others.DisableKeepAlives = true
	for _, p := range peers {
		if p.Self || p.Down {
			continue
		}
		next := r.Clone(r.Context())
		next.RequestURI, next.URL.Host, next.Host, next.URL.Scheme = "", p.Address, p.Address, "http"
		if n.cfg.currentAPITLS() != nil {
			next.URL.Scheme = "https"
		}
		next.Body, next.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		resp, err := others.RoundTrip(next)
		if err != nil {
			continue // another member may answer
		}
		accepted := accept(resp)
		resp.Body.Close()
		if accepted {
			return nil
		}
	}
	return errors.New("no member accepted the request")
}
