package workflow

import (
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

func (h handlers) erase(tx journal.Tx, _ *runpb.EraseRequest) (*emptypb.Empty, error) {
	switch s := tx.State; {
	case tx.Caller().EndUser:
		return nil, actors.Reject(CodeOperatorsOnly, "end users cannot erase %s", tx.Actor())
	case s.GetWorker() != nil:
		return nil, noRun(tx.Actor())
	case s.GetInfo() != nil && !isOver(s):
		return nil, actors.Reject(CodeNotEnded, "%s is %s; cancel it, and erase it after its end", tx.Actor(), s.GetInfo().GetStatus())
	}
	tx.Erase()
	if allows(tx, feature.Removals) {
		for _, s := range h.removal(tx.Actor().Key, tx.State, true).Sends {
			actors.NewCommand[raw, raw](s.GetKind(), s.GetMethod()).Send(tx, s.GetKey(), rawOf(&anypb.Any{Value: s.GetPayload()}))
		}
	}
	return nil, nil
}

// removal implements library.Hints.Removal. It uses only commands that programs of feature level 4 have.
func (d *definition) removal(key string, stored proto.Message, erase bool) (r library.Removal) {
	state, kind := stored.(*runpb.Run), string(d.methods)
	send := func(to, method string, m proto.Message) {
		r.Sends = append(r.Sends, newSend(kind, to, method, m))
	}
	worker := state.GetWorker()
	for _, index := range worker.GetOpen() {
		failure := &runpb.Failure{Code: CodeCanceled, Message: "the actor that ran the item was deleted"}
		ended := &runpb.ItemEnded{StepId: worker.GetStepId(), Index: index, Item: &runpb.Item{Failure: failure}}
		send(worker.GetRun(), d.methods.itemEnded().Name(), ended)
		r.Canceled = append(r.Canceled, library.StoppedTask{Name: worker.GetTask(), Label: itemLabel(worker, index)})
	}
	for _, w := range state.GetWatchers() {
		failure := &runpb.Failure{Code: CodeNoRun, Message: "the run was deleted"}
		s := newSend(w.GetKind(), w.GetKey(), w.GetMethod(), &runpb.Info{Id: key, Status: StatusCanceled, Ended: true, Failure: failure})
		s.CorrelationId = w.GetStepId()
		r.Sends = append(r.Sends, s)
	}
	if stepID := busyMap(state); stepID != "" {
		for n := range uint32(protocol.MapWorkers) {
			send(workerKey(stepID, n), d.methods.stopItems().Name(), &runpb.StopItems{Abandon: true})
			if erase {
				send(workerKey(stepID, n), d.methods.erase().Name(), nil)
			}
		}
	}
	if erase && runlist.MayHaveMapped(d.behavior, key, state) {
		send(protocol.MapWorkerKey(protocol.PastMaps, 0), d.methods.erase().Name(), nil)
	}
	return r
}

func newSend(kind, key, method string, m proto.Message) *messages.Send {
	payload, _ := proto.MarshalOptions{Deterministic: true}.Marshal(m) // its texts are constants or valid keys
	return &messages.Send{Kind: kind, Key: key, Method: method, Payload: payload}
}

// busyMap returns the step ID of the map whose workers may still have items, or "".
func busyMap(state *runpb.Run) string {
	for _, s := range state.GetInfo().GetWaiting() { // an older program may have started the items
		if s.GetType() == journal.Map {
			return s.GetId()
		}
	}
	return state.GetBusyMap()
}

// relatedMax limits the children and forks that a run remembers for its erasure. They are part of its state.
const relatedMax = 16

// addRelated notes another run that gets data of this one.
func addRelated(state *runpb.Run, kind, id string) {
	switch name := kind + "/" + id; {
	case slices.Contains(state.GetRelated(), name):
	case len(state.GetRelated()) < relatedMax:
		state.Related = append(state.Related, name)
	default:
		state.MoreRelated = true
	}
}
