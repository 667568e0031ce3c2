package chaos

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

// Remote is a running cluster whose nodes were started with AllowChaos (--allow-chaos). Its
// processes and data cannot be controlled.
type Remote struct {
	addresses []string
	names     []string
	// ports has the address of each node, which leads to the same node every time, even through a load balancer.
	ports  map[string]string
	routes nodehttp.Routes
}

// NewRemote connects to the nodes at the given addresses.
func NewRemote(ctx context.Context, addresses []string) (*Remote, error) {
	r := &Remote{addresses: addresses, ports: map[string]string{}, routes: nodehttp.Routes{Entries: addresses}}
	for _, address := range addresses {
		var status struct {
			Name   string `json:"name"`
			NodeID string `json:"node_id"`
		}
		if err := ask(ctx, http.MethodGet, address, "/v1/status", nil, &status); err != nil {
			return nil, err
		}
		address = nodehttp.MemberAddress(status.NodeID, address)
		if err := r.client().Get(ctx, address, "/v1/chaos", &cluster.InjectedFaults{}); err != nil {
			return nil, err
		}
		r.names = append(r.names, status.Name)
		r.ports[status.Name] = address
	}
	return r, nil
}

func (r *Remote) client() nodehttp.Client {
	c := direct
	c.Routes = &r.routes
	return c
}

// Nodes implements Target.
func (r *Remote) Nodes() []string { return r.names }

// Addresses implements Target.
func (r *Remote) Addresses() []string { return r.addresses }

// Control implements Target: there is none.
func (r *Remote) Control() Control { return nil }

// Disturb implements Target.
func (r *Remote) Disturb(ctx context.Context, node string, u cluster.InjectedFaults) error {
	return disturbAt(ctx, r.client(), r.ports[node], u)
}

// Ready implements Target.
func (r *Remote) Ready(ctx context.Context, node string) bool {
	return readyAt(ctx, r.client(), r.ports[node])
}

// Whole implements Target.
func (r *Remote) Whole(ctx context.Context) bool { return wholeAt(ctx, r.addresses) }

// wholeAt asks the nodes at some addresses, one after the other, for the ring owner's
// report.
func wholeAt(ctx context.Context, addresses []string) bool {
	for _, address := range addresses {
		var view struct {
			Waits    string            `json:"waits"`
			Moves    []json.RawMessage `json:"moves"`
			Problems []string          `json:"problems"`
			Members  []struct {
				Standing string `json:"standing"`
				Silent   bool   `json:"silent"`
			} `json:"members"`
		}
		asking, cancel := context.WithTimeout(ctx, time.Second)
		err := ask(asking, http.MethodGet, address, "/v1/rebalance", nil, &view)
		cancel()
		if err != nil {
			continue
		}
		for _, m := range view.Members {
			if m.Silent || m.Standing != "" {
				return false
			}
		}
		return view.Waits == "" && len(view.Moves) == 0 && len(view.Problems) == 0
	}
	return false
}

func disturbAt(ctx context.Context, nodes nodehttp.Client, address string, u cluster.InjectedFaults) error {
	return nodes.JSON(ctx, nodehttp.Request{Method: http.MethodPost, Address: address, Path: "/v1/chaos"}, u, &cluster.InjectedFaults{})
}

func readyAt(ctx context.Context, nodes nodehttp.Client, address string) bool {
	return nodes.Get(ctx, address, "/readyz", nil) == nil
}

// answerMax limits the size of an answer.
const answerMax = 16 << 20

// direct sends requests to whichever node answers at their address.
var direct = nodehttp.Client{Do: http.DefaultClient.Do, BytesMax: answerMax}

// ask sends a JSON request to a node.
func ask(ctx context.Context, method, address, path string, question, answer any) error {
	return direct.JSON(ctx, nodehttp.Request{Method: method, Address: address, Path: path}, question, answer)
}
