package rows_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

var (
	space       = rows.Space(0, 1)
	stateKey    = rows.ActorKey(space, actors.ActorID{Kind: "till", Key: "a"})
	preparedKey = rows.Key(space, protocol.PreparedKey("till", "a"))
)

// lockedView returns a view of a locked actor and two sessions. No replica can repair the damaged rows.
func lockedView(damaged ...[]byte) *rows.View {
	store := memstore.New()
	store.Edit(
		rows.PutMessage(stateKey, &messages.ActorRow{Version: 1}),
		rows.PutMessage(preparedKey, &messages.PreparedTurn{Sends: []*messages.Send{{}}, Turn: &messages.Turn{
			Kind: "till", Key: "a", State: &messages.StateChange{Change: &messages.StateChange_Whole{Whole: []byte("new")}},
		}}),
		rows.PutMessage(rows.SessionKey(space, string(protocol.AtomicSession(1, 1, 0))), &messages.SessionRow{LowWater: 1}),
		rows.PutMessage(rows.SessionKey(space, "a client's bytes"), &messages.SessionRow{LowWater: 1}))
	for _, key := range damaged {
		store.Corrupt(key)
	}
	view := rows.NewView(1, store.Snapshot(), &messages.AppliedRow{}, 1<<20)
	view.SetUnrepaired(func(rows.Damage) bool { return true })
	return view
}

// sorts lists the types of a view's rows, with the state of a prepared turn.
func sorts(view *rows.View) (list []string, err error) {
	for {
		c, err := view.Next()
		if c == nil {
			return list, err
		}
		for _, row := range c.GetRows() {
			parsed, err := rows.Parse(row)
			if err != nil {
				return nil, err
			}
			p, _ := parsed.Value.(*messages.PreparedTurn)
			list = append(list, strings.TrimSpace(fmt.Sprintf("%s %s", parsed.Sort, p.GetTurn().GetState().GetWhole())))
		}
	}
}

func TestViewOfAKindHasAllTransactions(t *testing.T) {
	view := lockedView()
	view.LimitToKind("account")
	if got, err := sorts(view); err != nil || !slices.Equal(got, []string{"session", "prepared new"}) {
		t.Errorf("got %q, %v; want one session and the prepared turn", got, err)
	}
}

func TestSkippedActorStaysInItsTransaction(t *testing.T) {
	view := lockedView(stateKey)
	view.SkipDamaged()
	if got, err := sorts(view); err != nil || !slices.Equal(got, []string{"session", "session", "prepared"}) {
		t.Errorf("got %q, %v; want the sessions, and the prepared turn without its state", got, err)
	}
}

func TestDamagedPreparedTurnIsNotSkipped(t *testing.T) {
	view := lockedView(preparedKey)
	view.SkipDamaged()
	_, err := sorts(view)
	for _, want := range []string{"the prepared turn of till/a is damaged", "a backup cannot leave it out"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestViewHasNoBacklog(t *testing.T) {
	store := memstore.New()
	backlog := &messages.FeedBacklog{Cursor: "1/mirror", Newest: 70}
	store.Edit(
		rows.Op{Kind: rows.Put, Key: rows.BucketKey(space, actors.ActorID{Kind: "till", Key: "a"}, "sales", []byte("1"))},
		rows.PutMessage(rows.Key(space, protocol.ChangeKey(backlog, 70)), &messages.Change{Key: "deleted"}),
		rows.PutMessage(rows.SessionKey(space, "a client's bytes"), &messages.SessionRow{LowWater: 1}))
	view := rows.NewView(1, store.Snapshot(), &messages.AppliedRow{Feeds: []*messages.FeedBacklog{backlog}}, 1<<20)
	if got, err := sorts(view); err != nil || !slices.Equal(got, []string{"bucket", "session"}) {
		t.Errorf("got %q, %v; want the rows before and after the backlog", got, err)
	}
}
