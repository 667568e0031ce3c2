// Package stoporder makes nodes that are told to stop at the same time stop one after the other, as far as majorities need it.
//
// A node first shows that it is leaving, and only then asks the others whether they are. Of two nodes, at least one therefore sees
// the other. A node that finds a majority at risk steps back, and tries again after a random delay. This needs no ring owner, which
// may be missing just when stops are most dangerous, and no node holds a permit that could outlive its process.
package stoporder

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	path = "/v1/stop/node"
	// askTimeout limits the wait for another node, and asksMax the requests at a time.
	askTimeout = 2 * time.Second
	asksMax    = 16
	// retryDelay is the mean time between a node's attempts.
	retryDelay = 500 * time.Millisecond
	// sameTime is how long a member that has left still counts as stopping together with this node. An orchestrator needs a few
	// seconds to signal all nodes.
	sameTime = 15 * time.Second
)

// intent is what a node tells the others.
type intent struct {
	// Stopping means that the node was told to stop.
	Stopping bool `json:"stopping"`
	// Leaving means that other nodes must not count on its replicas.
	Leaving bool `json:"leaving"`
}

// An Order decides when one node may stop. It is safe for concurrent use.
type Order struct {
	Status func(context.Context) (*apitypes.Status, error)
	// Get requests JSON from another member.
	Get func(ctx context.Context, address, path string, into any) error

	stopping, leaving atomic.Bool
	// wholeCluster stays set once all members were seen to stop, because the evidence ends with their processes.
	wholeCluster atomic.Bool
	// awaited has the members that Await waits for, or nil.
	awaited atomic.Pointer[[]string]
}

// Routes returns the route by which other nodes learn this node's intent.
func (o *Order) Routes() map[string]http.Handler {
	return map[string]http.Handler{"GET " + path: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		api.Respond(w, intent{Stopping: o.stopping.Load(), Leaving: o.leaving.Load()}, nil)
	})}
}

// Leave shows the other nodes that this one stops, whether or not it has waited.
func (o *Order) Leave() {
	o.stopping.Store(true)
	o.leaving.Store(true)
}

// Await waits until the node may stop, and reports each new set of members that it waits for. Afterwards the node is leaving,
// even if the context has ended.
func (o *Order) Await(ctx context.Context, report func(members []string)) error {
	defer o.Leave()
	defer o.awaited.Store(nil)
	o.stopping.Store(true)
	var reported []string
	for {
		names, err := o.attempt(ctx)
		if err == nil && len(names) == 0 {
			return nil
		}
		o.leaving.Store(false)
		if err == nil && !slices.Equal(names, reported) {
			o.awaited.Store(&names)
			report(names)
			reported = names
		}
		if err := sched.Sleep(ctx, retryDelay/2+rand.N(retryDelay)); err != nil {
			return err
		}
	}
}

// Alerts reports that the node with this name waits to stop. It serves as usual, so nothing else shows that.
func (o *Order) Alerts(name string) []apitypes.Alert {
	awaited := o.awaited.Load()
	if awaited == nil {
		return nil
	}
	members := strings.Join(*awaited, ", ")
	return []apitypes.Alert{{
		Name:    "stop_waiting",
		Message: fmt.Sprintf("%s was told to stop, and waits for %s, or partitions would lose their majority", name, members),
		Fix:     fmt.Sprintf("bring %s back; or send %s a second signal, which stops it at once (--stop-wait)", members, name),
	}}
}

// attempt shows that the node is leaving only if that looks safe. Otherwise a node that waits for long would hold up others.
func (o *Order) attempt(ctx context.Context) ([]string, error) {
	if !o.leaving.Load() {
		if names, err := o.Blockers(ctx); err != nil || len(names) > 0 {
			return names, err
		}
		o.leaving.Store(true)
	}
	return o.Blockers(ctx)
}

// Blockers returns the members that must return or catch up before this node can stop. If all members stop or have
// failed, there are none: no node would be left to serve.
func (o *Order) Blockers(ctx context.Context) ([]string, error) {
	if o.wholeCluster.Load() {
		return nil, nil
	}
	s, err := o.Status(ctx)
	if err != nil {
		return nil, err
	}
	others := slices.DeleteFunc(slices.Clone(s.Members), func(m apitypes.MemberStatus) bool {
		return m.Self || m.Standing == apitypes.StandingFormer
	})
	intents := make([]intent, len(others))
	sched.Limited(len(others), asksMax, func(i int) { intents[i] = o.intentOf(ctx, &others[i]) })
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if o.stopping.Load() && !slices.ContainsFunc(intents, func(i intent) bool { return !i.Stopping }) {
		o.wholeCluster.Store(true)
		return nil, nil
	}
	var leaving []string
	for i := range others {
		if intents[i].Leaving {
			leaving = append(leaving, others[i].Name)
		}
	}
	return blockers(s, leaving), nil
}

func (o *Order) intentOf(ctx context.Context, m *apitypes.MemberStatus) intent {
	if m.Linked && feature.OrderedStops.At(m.Level) {
		ctx, cancel := context.WithTimeout(ctx, askTimeout)
		defer cancel()
		var answer intent
		err := o.Get(ctx, m.APIAddress, path, &answer)
		if _, refused := errors.AsType[*nodehttp.Error](err); err == nil || refused {
			return answer
		}
	} else if m.Linked {
		return intent{} // an older program can't tell
	}
	// A failed member gets no signal, so it does not keep the whole cluster from stopping. One that left earlier is probably restarting.
	failed := !m.Linked && m.State == gossip.Failed.String()
	leftTogether := m.State == gossip.Left.String() && time.Since(m.Since) < sameTime
	// A stopping node closes its API before its links, so silence may mean that it leaves.
	return intent{Stopping: failed || leftTogether, Leaving: true}
}
