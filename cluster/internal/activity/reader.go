package activity

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// ownSuffix turns the path of a view into that of one node's part.
	ownSuffix = "/node"
	// askTimeout limits the wait for another node, and asksMax the requests at a time.
	askTimeout = 2 * time.Second
	asksMax    = 16
)

// Reader adds up the records of all members.
type Reader struct {
	Own    *Recorder
	Others func() []*messages.Member
	// Get requests JSON from another member.
	Get func(ctx context.Context, address, path string, into any) error
}

// Routes returns the routes of the views, and of this node's parts.
func (r *Reader) Routes() map[string]http.Handler {
	routes := map[string]http.Handler{}
	add := func(path string, view func(*http.Request) (any, error)) {
		routes["GET "+path] = http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
			value, err := view(req)
			api.Respond(w, value, err)
		})
	}
	add(apitypes.LoadPath, func(req *http.Request) (any, error) { return r.load(req.Context(), time.Now()), nil })
	add(apitypes.ReleasesPath, func(req *http.Request) (any, error) {
		return r.releases(req.Context(), req.URL.Query().Get("old"), req.URL.Query().Get("new"))
	})
	add(apitypes.LoadPath+ownSuffix, func(*http.Request) (any, error) { return r.Own.loadPart(), nil })
	add(apitypes.ReleasesPath+ownSuffix, func(*http.Request) (any, error) { return r.Own.turnsPart(), nil })
	return routes
}

// each visits the members' parts of a view, one at a time. It returns the members that did not answer.
func (r *Reader) each(ctx context.Context, path string, own record, visit func(node string, part record)) []string {
	visit(r.Own.cfg.Node, own)
	missing := []string{}
	others := r.Others()
	var mu sync.Mutex
	sched.Limited(len(others), asksMax, func(i int) {
		m := others[i]
		ctx, cancel := context.WithTimeout(ctx, askTimeout)
		defer cancel()
		var part record
		err := r.Get(ctx, m.GetApiAddress(), path+ownSuffix, &part)
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			missing = append(missing, m.GetName())
		} else {
			visit(m.GetName(), part)
		}
	})
	slices.Sort(missing)
	return missing
}

func (r *Reader) load(ctx context.Context, now time.Time) *apitypes.LoadView {
	var sum timeSeries
	var starts []nodeStart
	missing := r.each(ctx, apitypes.LoadPath, r.Own.loadPart(), func(_ string, part record) {
		sum = sum.plus(part.Load, now)
		for i, d := range part.Deploys {
			starts = append(starts, nodeStart{Deploy: d, joins: i == 0})
		}
	})
	deploys := deploysOf(starts)
	return &apitypes.LoadView{
		Loads: sum.loads(deploys[0].Time, now), Missing: missing,
		Deploys: slices.DeleteFunc(deploys[1:], func(d apitypes.Deploy) bool { return now.Sub(d.Time) > coarseAge }),
	}
}

// nodeStart is a node's start with another release. joins is set for its first one.
type nodeStart struct {
	apitypes.Deploy

	joins bool
}

// deploysOf returns the first start of each rollout, oldest first. A node that joins with a known release starts no rollout.
func deploysOf(starts []nodeStart) (deploys []apitypes.Deploy) {
	slices.SortStableFunc(starts, func(a, b nodeStart) int { return a.Time.Compare(b.Time) })
	known := map[string]bool{}
	for _, s := range starts {
		if !s.joins || !known[s.Release] {
			deploys = append(deploys, s.Deploy)
		}
		known[s.Release] = true
	}
	return slices.CompactFunc(deploys, func(a, b apitypes.Deploy) bool { return a.Release == b.Release })
}
