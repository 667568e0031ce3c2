package cmd

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/operator"
)

// peerTimeout limits the request to each node when all are asked concurrently.
const peerTimeout = 1500 * time.Millisecond

// overview shows the status of a cluster.
type overview struct{ *operator.ClusterStatus }

func merge(first *api.Status, views map[string]*api.Status) *overview {
	return &overview{operator.Merge(first, views)}
}

// look merges the status of one node and of all members that it knows.
func (c *apiClient) look(ctx context.Context) (*overview, error) {
	first, views, err := c.views(ctx)
	if err != nil {
		return nil, err
	}
	return merge(first, views), nil
}

// views returns the status of one node, and of all members that it knows by node ID.
func (c *apiClient) views(ctx context.Context) (*api.Status, map[string]*api.Status, error) {
	first, err := get[api.Status](ctx, c, "/v1/status")
	if err != nil {
		return nil, nil, err
	}
	addrs := map[string]string{}
	for _, m := range first.Members {
		if m.NodeID != first.NodeID && m.State != "left" && m.APIAddress != "" {
			addrs[m.NodeID] = m.APIAddress
		}
	}
	begin := time.Now()
	views := c.askAll(ctx, addrs)
	if time.Since(begin) >= peerTimeout {
		// The answers are older than the wait for a node that hangs. By now the others have noticed it.
		maps.DeleteFunc(addrs, func(id, _ string) bool { return views[id] == nil })
		maps.Copy(views, c.askAll(ctx, addrs))
		ctx, cancel := context.WithTimeout(ctx, peerTimeout)
		defer cancel()
		if again, err := get[api.Status](ctx, c, "/v1/status"); err == nil && again.NodeID == first.NodeID {
			first = again
		}
	}
	views[first.NodeID] = &first
	return &first, views, nil
}

// askAll returns the status of the nodes that answer. Both maps have node IDs as keys.
func (c *apiClient) askAll(ctx context.Context, addrs map[string]string) map[string]*api.Status {
	views := map[string]*api.Status{}
	var mu sync.Mutex
	var asked sync.WaitGroup
	for id, addr := range addrs {
		asked.Go(func() {
			if view := c.ask(ctx, addr); view != nil {
				mu.Lock()
				views[id] = view
				mu.Unlock()
			}
		})
	}
	asked.Wait()
	return views
}

// ask returns the status of one node, or nil if it does not answer.
func (c *apiClient) ask(ctx context.Context, addr string) *api.Status {
	ctx, cancel := context.WithTimeout(ctx, min(peerTimeout, c.remote.timeout))
	defer cancel()
	_, text, err := c.request(ctx, http.MethodGet, addr, "/v1/status", "", nil)
	if err != nil {
		return nil
	}
	var view api.Status
	if json.Unmarshal(text, &view) != nil {
		return nil
	}
	return &view
}
