package nodeapi

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

// PeerTimeout limits the request to each node when all are asked concurrently.
const PeerTimeout = 1500 * time.Millisecond

// Status merges the status of one node and of all members that it knows.
func (c *Client) Status(ctx context.Context) (*operator.ClusterStatus, error) {
	first, views, err := c.NodeViews(ctx)
	if err != nil {
		return nil, err
	}
	return operator.Merge(first, views), nil
}

// NodeViews returns the status of one node, and of all members that it knows by node ID.
func (c *Client) NodeViews(ctx context.Context) (*apitypes.Status, map[string]*apitypes.Status, error) {
	first, err := Get[apitypes.Status](ctx, c, "/v1/status")
	if err != nil {
		return nil, nil, err
	}
	addrs := map[string]string{}
	for _, m := range first.Members {
		if m.NodeID != first.NodeID && m.State != "left" && m.APIAddress != "" {
			addrs[m.NodeID] = nodehttp.AddressOf(&m)
		}
	}
	begin := time.Now()
	views := c.askAll(ctx, addrs)
	if time.Since(begin) >= PeerTimeout {
		// The answers are older than the wait for a node that hangs. By now the others have noticed it.
		maps.DeleteFunc(addrs, func(id, _ string) bool { return views[id] == nil })
		maps.Copy(views, c.askAll(ctx, addrs))
		ctx, cancel := context.WithTimeout(ctx, PeerTimeout)
		defer cancel()
		if again, err := Get[apitypes.Status](ctx, c, "/v1/status"); err == nil && again.NodeID == first.NodeID {
			first = again
		}
	}
	views[first.NodeID] = &first
	return &first, views, nil
}

// askAll returns the status of the nodes that answer. Both maps have node IDs as keys.
func (c *Client) askAll(ctx context.Context, addrs map[string]string) map[string]*apitypes.Status {
	views := map[string]*apitypes.Status{}
	var mu sync.Mutex
	var asked sync.WaitGroup
	for _, addr := range addrs {
		asked.Go(func() {
			if view := c.StatusOf(ctx, addr); view != nil {
				mu.Lock()
				views[view.NodeID] = view
				mu.Unlock()
			}
		})
	}
	asked.Wait()
	return views
}

// Relayed reports whether this machine reaches a member only through another node.
func (c *Client) Relayed(ctx context.Context, m *apitypes.MemberStatus) bool {
	ctx, cancel := context.WithTimeout(ctx, PeerTimeout)
	defer cancel()
	return c.nodes().Relayed(ctx, nodehttp.AddressOf(m))
}

// StatusOf returns the status of one node, or nil if it does not answer.
func (c *Client) StatusOf(ctx context.Context, addr string) *apitypes.Status {
	return GetFrom[apitypes.Status](ctx, c, addr, "/v1/status")
}

// GetFrom returns a view of one node, or nil if the node does not answer.
func GetFrom[V any](ctx context.Context, c *Client, addr, path string) *V {
	ctx, cancel := context.WithTimeout(ctx, min(PeerTimeout, c.Remote.Timeout))
	defer cancel()
	var view V
	_, text, err := c.Request(ctx, http.MethodGet, addr, path, "", nil)
	if err != nil || json.Unmarshal(text, &view) != nil {
		return nil
	}
	return &view
}

// AddMembers adds the addresses of the other members, so that --wait survives the loss of the
// given node. It leaves out the member that is leaving.
func (c *Client) AddMembers(status *apitypes.Status, leaving string) {
	for _, m := range status.Members {
		addr := nodehttp.AddressOf(&m)
		known := slices.Contains(c.Remote.Addrs, addr) || slices.Contains(c.Remote.Addrs, m.APIAddress)
		if m.Name != leaving && m.State == "alive" && addr != "" && !known {
			c.Remote.Addrs = append(c.Remote.Addrs, addr)
		}
	}
}
