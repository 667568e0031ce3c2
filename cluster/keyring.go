package cluster

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"sync"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/keyring"
	"github.com/ringmaster/ringmaster/cluster/timeline"
	"github.com/ringmaster/ringmaster/internal/files"
)

// readGossipKeys reads GossipKeyFile.
func (c *Config) readGossipKeys() error {
	if c.GossipKeyFile == "" {
		return nil
	}
	text, err := files.ReadText(c.GossipKeyFile)
	if err != nil {
		return err
	}
	if c.GossipKeys, err = gossip.ParseKeys(string(text)); err != nil {
		return fmt.Errorf("%s: %w", c.GossipKeyFile, err)
	}
	return nil
}

// gossipKeyring follows the key file of a node until it is closed.
type gossipKeyring struct {
	*keyring.Node
	stop    context.CancelFunc
	running sync.WaitGroup
}

func (n *Node) openKeyring() *gossipKeyring {
	ctx, stop := context.WithCancel(context.Background())
	k := &gossipKeyring{Node: keyring.NewNode(n.gossip, n.cfg.GossipKeyFile, n.logger), stop: stop}
	k.running.Go(func() { k.Follow(ctx) })
	return k
}

func (k *gossipKeyring) close() {
	k.stop()
	k.running.Wait()
}

// ReloadGossipKeys reads GossipKeyFile immediately. The node also notices a change within
// seconds. After an error, it keeps its keys.
func (n *Node) ReloadGossipKeys() (changed bool, err error) { return n.keyring.Reload() }

// routes are the routes of the API that other packages serve.
func (n *Node) routes() map[string]http.Handler {
	all := n.keyringRoutes()
	maps.Copy(all, timeline.Routes(n.timelineReport))
	maps.Copy(all, n.enrollRoutes())
	maps.Copy(all, n.delivery.Routes())
	maps.Copy(all, n.renewalRoutes())
	return all
}

// keyringRoutes are the routes for changing the gossip keys of all members.
func (n *Node) keyringRoutes() map[string]http.Handler {
	others := n.cfg.forward()
	others.DisableKeepAlives = true // a rotation needs few requests
	c := &keyring.Cluster{Own: n.keyring.Node, Peers: n.peers, Do: others.RoundTrip, TLS: n.cfg.currentAPITLS() != nil}
	return c.Routes()
}

// peers returns the members of the cluster, and nodes that are about to join it.
func (n *Node) peers(ctx context.Context) ([]keyring.Peer, error) {
	status, err := view{n}.Status(ctx)
	if err != nil {
		return nil, err
	}
	var peers []keyring.Peer
	for i := range status.Members {
		m := &status.Members[i]
		alive := m.State == "alive"
		if m.Standing == api.StandingFormer || !alive && !n.inTable(m.NodeID) {
			continue
		}
		peers = append(peers, keyring.Peer{Name: m.Name, NodeID: m.NodeID, Address: m.APIAddress, Self: m.Self, Down: !m.Self && !alive && !m.Linked})
	}
	return peers, nil
}
