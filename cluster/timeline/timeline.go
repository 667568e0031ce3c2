// Package timeline is part of the engine: it provides the part of a cluster's history that the
// ring's table lacks: stops, failures, returns and restarts of nodes, changes of masters, and
// administrative actions.
//
// These events matter most when the cluster has no majority and can commit nothing. Each node
// therefore records what it sees by itself, and a reader merges the records of all that answer.
package timeline

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// reportPath is where a node serves its Report to the others.
const reportPath = apitypes.TimelinePath + "/node"

// askTimeout limits the wait for another node.
const askTimeout = time.Second

// Report holds the records of one node.
type Report struct {
	Node         string         `json:"node"`
	Started      time.Time      `json:"started"`
	Observations []Observation  `json:"observations"`
	Actions      []access.Entry `json:"actions"`
}

// Routes serves a node's records to the other members.
func Routes(own func() *Report) map[string]http.Handler {
	return map[string]http.Handler{
		"GET " + reportPath: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { api.Respond(w, own(), nil) }),
	}
}

// Reader merges the records of all members.
type Reader struct {
	// Own and Masterships return the records of this node.
	Own         func() *Report
	Masterships func() []apitypes.MastershipChange
	// Others returns the API addresses of the other members, by name.
	Others func() map[string]string
	// Get requests JSON from another member.
	Get func(ctx context.Context, address, path string, into any) error
}

// Events returns the events in no particular order, and the members that did not answer.
func (r *Reader) Events(ctx context.Context, q apitypes.TimelineQuery) (events []apitypes.TimelineEvent, missing []string) {
	own := r.Own()
	others := r.Others()
	reports, missing := r.ask(ctx, others)
	reports = append(reports, own)

	// Nodes keep changes of masters in memory, so the node that has run longest knows the most changes.
	view := apitypes.MastershipsView{}
	oldest := slices.MinFunc(reports, func(a, b *Report) int { return a.Started.Compare(b.Started) })
	if oldest == own || r.get(ctx, others[oldest.Node], apitypes.MastershipsPath, &view) != nil {
		view.Changes = r.Masterships()
	}
	events = nodeEvents(reports)
	events = append(events, mastershipEvents(view.Changes, events, q)...)
	events = append(events, repairEvents(reports, q.Actions)...)
	if !q.Actions {
		return events, missing
	}
	isMember := func(name string) bool { return name == own.Node || others[name] != "" }
	return append(events, actionEvents(reports, isMember)...), missing
}

// ask requests the reports of the other members.
func (r *Reader) ask(ctx context.Context, others map[string]string) (reports []*Report, missing []string) {
	var mu sync.Mutex
	sched.Each(slices.Collect(maps.Keys(others)), func(_ int, name string) {
		report := &Report{}
		err := r.get(ctx, others[name], reportPath, report)
		mu.Lock()
		defer mu.Unlock()
		if err != nil || report.Node != name {
			missing = append(missing, name)
		} else {
			reports = append(reports, report)
		}
	})
	slices.Sort(missing)
	return reports, missing
}

func (r *Reader) get(ctx context.Context, address, path string, into any) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	return r.Get(ctx, address, path, into)
}
