// Package workflows serves requests for the runs of workflows. [HTTP] speaks JSON, and [Service] is
// ringmaster.workflow.WorkflowService over Connect and gRPC. Both use [Runs] and [Lists].
//
// A run is an actor, so a request for one is an ordinary call: it needs the permission for the
// run's kind, ID and method, and its headers mean what they mean below /v1/actors/. Over
// HTTP, the permission to read states also shows a run, and that to operate cancels, retries or forks it.
//
// All exported fields are required. They do not change once the server runs, so the types are safe
// for concurrent use.
package workflows

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
)

// The methods of every workflow.
const (
	startName    = "Start"
	statusName   = "Status"
	timelineName = "Timeline"
	progressName = protocol.ReadProgressMethod
	cancelName   = "Cancel"
	retryName    = "Retry"
)

// Registry finds the workflows of this node's program.
type Registry struct {
	kinds  *dispatch.Kinds
	byKind map[string]*workflow
	names  []string
}

// workflow is a kind whose actors are runs.
type workflow struct {
	kind    string
	methods map[string]*dispatch.Method
	signals []string
}

// NewRegistry returns the workflows among the kinds.
func NewRegistry(kinds *dispatch.Kinds) *Registry {
	g := &Registry{kinds: kinds, byKind: map[string]*workflow{}}
	for _, name := range kinds.Names() {
		k := kinds.Get(name)
		if !runlist.IsWorkflow(k.Behavior) {
			continue
		}
		wf := &workflow{kind: name, methods: k.Methods}
		for _, m := range runlist.Signals(k.Behavior) {
			wf.signals = append(wf.signals, m.Name)
		}
		g.byKind[name] = wf
	}
	g.names = slices.Sorted(maps.Keys(g.byKind))
	return g
}

// Empty reports whether the program has no workflow.
func (g *Registry) Empty() bool { return len(g.names) == 0 }

func (g *Registry) find(kind string) (*workflow, *httpio.UnknownName) {
	switch wf := g.byKind[kind]; {
	case wf != nil:
		return wf, nil
	case g.isElsewhere(kind):
		return nil, g.kinds.Unknown(kind)
	}
	return nil, httpio.Unknown("workflow", kind, "this node has", g.names)
}

// isElsewhere reports whether only other nodes have a kind, as during a rolling upgrade.
func (g *Registry) isElsewhere(kind string) bool {
	return g.kinds.Get(kind) == nil && len(g.kinds.NodesWith(kind)) > 0
}

// checkSignal accepts only signals, so that no request for one cancels or retries a run.
func (wf *workflow) checkSignal(name string) *httpio.UnknownName {
	if !slices.Contains(wf.signals, name) {
		return httpio.Unknown("signal", name, wf.kind+" has", wf.signals)
	}
	return nil
}

func (wf *workflow) view() apitypes.WorkflowView {
	input := wf.methods[startName].Request.Descriptor()
	v := apitypes.WorkflowView{
		Kind: wf.kind, Input: string(input.FullName()), InputFields: actors.DescribeMessage(input), Signals: []apitypes.SignalView{},
	}
	for _, name := range wf.signals {
		message := wf.methods[name].Request.Descriptor()
		v.Signals = append(v.Signals,
			apitypes.SignalView{Name: name, Message: string(message.FullName()), MessageFields: actors.DescribeMessage(message)})
	}
	return v
}
