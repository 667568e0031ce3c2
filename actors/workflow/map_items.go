package workflow

import (
	"fmt"

	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// A task runs on the master of its actor. So a run deals the items of a map to workers: actors of its own kind, whose
// keys spread over all partitions. The run only counts the items, and stores their outcomes.

func workerKey(stepID string, index uint32) string {
	return protocol.MapWorkerKey(stepID, index%protocol.MapWorkers)
}

// startItem sends the next item of a map to its worker.
func (st *steps) startItem(position int, request *anypb.Any) {
	s := st.row(position)
	start := &runpb.StartItem{
		StepId: s.GetId(), Step: s.GetName(), Task: s.GetMethod(), Index: s.GetItems().GetStarted(), Request: request.GetValue(),
		AwaitReturn: st.awaitsTasks(),
	}
	st.methods.startItem().Send(st.tx, workerKey(s.GetId(), start.GetIndex()), start)
	st.sent(len(request.GetValue()))
	traceEffect(st.tx, s)
	st.tx.State.NoItems = false
	st.tx.State.BusyMap = s.GetId()
	s.Items.Started++
	st.journal.Changed(position) // the row is written once, however many items start
}

// keepItem ends the next item of a map with the result that a fork has copied, and reports whether there is one.
func (st *steps) keepItem(position int) bool {
	items := st.row(position).GetItems()
	resumed := st.tx.State.GetResumed()
	if resumed.GetDone() == 0 || resumed.GetMark() != items.GetMark() {
		return false
	}
	index := items.GetStarted()
	item := journal.Item(st.tx, items, int(index))
	if item.GetMark() != items.GetMark() || item.GetFailure() != nil {
		return false
	}
	resumed.Done--
	items.Started++
	st.rows++
	st.finishItem(position, index, item)
	return true
}

func (h handlers) itemEnded(tx journal.Tx, m *runpb.ItemEnded) (*emptypb.Empty, error) {
	h.withOpenStep(tx, m.GetStepId(), func(t *turn, position int) { t.steps.finishItem(position, m.GetIndex(), m.GetItem()) })
	return nil, nil
}

// finishItem stores the outcome of an item, and ends the map after its last one.
func (st *steps) finishItem(position int, index uint32, item *runpb.Item) {
	s := st.row(position)
	items := s.GetItems()
	failure := item.GetFailure()
	switch {
	case failure == nil:
		items.Done++
	case s.GetCancelSent():
		items.Canceled++
	default:
		items.Failed++
		if items.GetFailed() == 1 && items.GetCollectErrors() && items.GetMark() != 0 { // an older program would show it to end users
			items.FirstFailure = itemFailure(index, failure)
		}
	}
	if runlist.RunningItems(items) == 0 {
		st.tx.State.BusyMap = ""
	}
	st.journal.PutItem(st.tx, items, index, item)
	st.bytes += len(item.GetResult())
	st.journal.Changed(position)
	switch {
	case s.GetCancelSent():
		if runlist.RunningItems(items) == 0 {
			st.endMap(position)
		}
	case failure != nil && !items.GetCollectErrors():
		s.Failure = itemFailure(index, failure)
		st.stopMap(position, st.awaitsTasks())
	case items.GetDone()+items.GetFailed() == items.GetTotal():
		st.end(position, journal.Done, nanos(st.now), nil)
	}
}

func itemFailure(index uint32, f *runpb.Failure) *runpb.Failure {
	return &runpb.Failure{Code: f.GetCode(), Message: storedText(fmt.Sprintf("item %d: %s", index, f.GetMessage()))}
}

// stopMap starts no further item, and cancels those that run. With await, the map stays open until they have stopped.
func (st *steps) stopMap(position int, await bool) {
	s := st.row(position)
	if runlist.RunningItems(s.GetItems()) == 0 {
		st.endMap(position)
		return
	}
	workers := min(s.GetItems().GetStarted(), protocol.MapWorkers)
	if !st.hasRoomFor(int(workers)) {
		return
	}
	for worker := range workers {
		st.methods.stopItems().Send(st.tx, workerKey(s.GetId(), worker), &runpb.StopItems{Abandon: !await})
		st.sent(0)
	}
	if await {
		st.awaitStop(position)
	} else {
		st.endMap(position)
	}
}

// endMap ends a map that has failed or was stopped.
func (st *steps) endMap(position int) {
	s := st.row(position)
	status := journal.Failed
	s.Items.Canceled += runlist.RunningItems(s.GetItems())
	if s.GetFailure() == nil {
		status = st.stoppedStatus()
	}
	st.end(position, status, nanos(st.now), nil)
}
