package workflow

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// mapWorker implements the commands of an actor that runs items of a map. The actor exists only while it has items.
type mapWorker struct{ *definition }

// itemLabel is the label of an item's task. It fits a label, even for the longest name and the last index.
func itemLabel(w *runpb.MapWorker, index uint32) string {
	return fmt.Sprintf("%s[%d]", w.GetStep(), index)
}

func (h mapWorker) task(w *runpb.MapWorker) actors.Task[raw, raw] {
	return actors.NewTask[raw, raw](string(h.methods), w.GetTask())
}

func (h mapWorker) start(tx journal.Tx, m *runpb.StartItem) (*emptypb.Empty, error) {
	if tx.State.GetWorker() == nil {
		tx.State.Worker = &runpb.MapWorker{Run: tx.From().Key, StepId: m.GetStepId(), Step: m.GetStep(), Task: m.GetTask()}
	}
	w := tx.State.GetWorker()
	returned := h.methods.itemReturned()
	engine := actors.ForLibrary(tx)
	w.Open = append(w.Open, m.GetIndex())
	h.task(w).Go(tx, rawOf(&anypb.Any{Value: m.GetRequest()}), returned,
		actors.Labeled(itemLabel(w, m.GetIndex())), actors.IfFailed(returned, nil))
	engine.SetTaskID(journal.ItemID(w.GetStepId(), m.GetIndex()))
	if m.GetAwaitReturn() {
		engine.AwaitReturn()
	}
	return nil, nil
}

// returned passes the result or the failure of an item's task to the run.
func (h mapWorker) returned(tx journal.Tx, result raw) (*emptypb.Empty, error) {
	w := tx.State.GetWorker()
	label := tx.Task().Label
	i := slices.IndexFunc(w.GetOpen(), func(index uint32) bool { return itemLabel(w, index) == label })
	if i < 0 {
		return nil, nil
	}
	item := &runpb.Item{Result: bytesOf(result), Failure: turnFailure(tx)}
	if size := len(item.GetResult()); size > MessageBytesMax {
		item = &runpb.Item{Failure: &runpb.Failure{Code: CodeTooLarge, Message: limitsOf(true).tooLarge("the result", size)}}
	}
	h.methods.itemEnded().Send(tx, w.GetRun(), &runpb.ItemEnded{StepId: w.GetStepId(), Index: w.GetOpen()[i], Item: item})
	w.Open = slices.Delete(w.Open, i, i+1)
	if len(w.GetOpen()) == 0 {
		tx.Delete()
	}
	return nil, nil
}

func (h mapWorker) stop(tx journal.Tx, m *runpb.StopItems) (*emptypb.Empty, error) {
	w := tx.State.GetWorker()
	for _, index := range w.GetOpen() {
		if m.GetAbandon() {
			h.task(w).Cancel(tx, itemLabel(w, index))
		} else {
			actors.ForLibrary(tx).StopTask(w.GetTask(), itemLabel(w, index))
		}
	}
	if w != nil && m.GetAbandon() {
		tx.Delete()
	}
	return nil, nil
}
