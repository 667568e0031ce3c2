package backend

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/turnview"
	"github.com/ringmaster/ringmaster/messages"
)

// historyOf describes the turns of account/a in a log whose first entry has the index 1. It reads pages of a size.
func historyOf(t *testing.T, log [][]*messages.Turn, limit int) (lines []string) {
	for before := uint64(0); ; {
		h := historyReader{id: actors.ActorID{Kind: "account", Key: "a"}, limit: limit, decided: before > 0, page: &apitypes.TurnPage{}}
		for i, turns := range slices.Backward(log) {
			if before > 0 && uint64(i+1) >= before {
				continue
			}
			data, _ := proto.Marshal(&messages.Entry{Term: 1, Turns: turns})
			if err := h.visit(t.Context())(rows.LogKey(1, uint64(i+1)), rows.EncodeLogEntry(1, 0, data)); errors.Is(err, rows.ErrStop) {
				break
			} else if err != nil {
				t.Fatal(err)
			}
		}
		for i := range h.page.Turns {
			v := turnview.TypesOf(nil).View(&h.page.Turns[i])
			lines = append(lines, fmt.Sprintf("%s by %s: %s (%s) %v", v.Method, v.Caller, v.Result, v.Message, v.Transaction.Actors))
		}
		before = h.page.Next
		if before == 0 {
			return lines
		}
	}
}

func TestHistoryHasOneTurnPerTransaction(t *testing.T) {
	turn := func(t *messages.Turn) *messages.Turn { t.Kind, t.Key = "account", "a"; return t }
	prepare := func(to string) *messages.Turn {
		return turn(&messages.Turn{Prepared: &messages.PreparedTurn{
			Turn: turn(&messages.Turn{Method: "Pay", Caller: "teller"}), Sends: []*messages.Send{{Kind: "account", Key: to}},
		}})
	}
	commit := turn(&messages.Turn{Method: "Pay", Caller: "teller", Decides: true})
	abort := func(why messages.Abort, decides bool) *messages.Turn {
		return turn(&messages.Turn{Method: "Pay", Decides: decides, Rejection: &messages.Rejection{Abort: why, Message: "why"}})
	}
	log := [][]*messages.Turn{
		{commit, prepare("b")},
		{abort(messages.Abort_ABORT_CONFLICT, false)},
		{commit, prepare("c")},
		{abort(messages.Abort_ABORT_CONFLICT, true), prepare("c")},
		{abort(messages.Abort_ABORT_OUT_OF_ORDER, true), prepare("c")},
		{commit, prepare("d")},
		{abort(messages.Abort_ABORT_FAILED, true), prepare("e")},
		{abort(messages.Abort_ABORT_CONFLICT, false)},
		{abort(messages.Abort_ABORT_OUT_OF_ORDER, false)},
	}
	want := []string{
		"Pay by teller: prepared (waits for account/e) [account/a account/e]",
		"Pay by teller: aborted (why) [account/a account/d]",
		"Pay by teller: ok () [account/a account/c]",
		"Pay by teller: ok () [account/a account/b]",
		"Pay by teller: ok () [account/a]",
	}
	for _, limit := range []int{1, 2, 3, 100} {
		if diff := cmp.Diff(want, historyOf(t, log, limit)); diff != "" {
			t.Errorf("pages of %d turns (-want +got):\n%s", limit, diff)
		}
	}
}
