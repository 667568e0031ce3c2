package calls

import (
	"context"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/turnview"
)

// stateBytesMax limits the work for a page: it ends with the log entry that brings its states to this size.
const stateBytesMax = 8 << 20

// earlierLimits are the sizes of the further pages that are searched for the state before a page. A small state is in
// the first one, because each turn logs all of it.
var earlierLimits = [...]int{8, historyMax, historyMax}

// earlierTurns returns the turns before a page, the newest first, as far as the page's changes need them.
func (h *History) earlierTurns(
	ctx context.Context, partition uint64, id actors.ActorID, page *apitypes.TurnPage,
) (earlier []apitypes.LoggedTurn, err error) {
	if !slices.ContainsFunc(page.Turns, func(t apitypes.LoggedTurn) bool { return t.GetState() != nil }) {
		return nil, nil
	}
	for _, limit := range earlierLimits {
		if page.Next == 0 {
			break
		}
		page, err = h.Turns(ctx, partition, id, page.Next, limit)
		if err != nil {
			return nil, err
		}
		for _, t := range page.Turns {
			if t.GetState() != nil {
				earlier = append(earlier, t)
			}
			if t.GetState() != nil && t.GetState().GetDelta() == nil {
				return earlier, nil
			}
		}
	}
	return earlier, nil
}

// addChanges adds the changes of a page's turns to its view, which it may shorten.
func addChanges(view *apitypes.HistoryView, types *turnview.Types, turns, earlier []apitypes.LoggedTurn, show string) {
	count := turnsThatFit(turns)
	if count < len(turns) {
		view.Turns, view.Next = view.Turns[:count], turns[count-1].Index
	}
	var state turnview.State
	for i, t := range slices.Backward(slices.Concat(turns, earlier)) {
		if i < count {
			types.AddChanges(&view.Turns[i], t.Turn, state, show == apitypes.ShowStates)
		}
		state = state.After(t.Turn)
	}
}

// turnsThatFit returns how many of the newest turns a page can describe; see stateBytesMax.
func turnsThatFit(turns []apitypes.LoggedTurn) int {
	var size uint64
	for i, t := range turns {
		if size >= stateBytesMax && t.Index != turns[i-1].Index {
			return i
		}
		d := t.GetState().GetDelta()
		size += uint64(len(t.GetState().GetWhole())+len(d.GetMiddle())) + d.GetPrefix() + d.GetSuffix()
	}
	return len(turns)
}
