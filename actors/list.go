package actors

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

// ListLimitMax limits the actors on one page of a list.
const ListLimitMax = 1000

// PageBytesMax limits the states on one page of a list: 2 MiB. The page ends before the actor that
// would exceed the limit, unless that actor is the first on the page.
const PageBytesMax = 2 << 20

// StatePage is one page of a list with the actors' states.
type StatePage[S proto.Message] struct {
	Actors []Listed[S]
	// Next is the After of the next page; empty on the last one. A page can be shorter than its
	// limit and still have a Next; see [PageBytesMax].
	Next string
	// MaxAge and Total are as in [ListPage].
	MaxAge time.Duration
	Total  uint64
}

// Listed is an actor on a [StatePage].
type Listed[S proto.Message] struct {
	Key string
	// State is the stored state by which the list selected and ordered the actor.
	State S
	// Version counts the turns that changed the actor.
	Version uint64
	// BehaviorVersion is the [Version] of the behavior that wrote State.
	BehaviorVersion uint64
	// Outdated is set if the cluster runs a version above BehaviorVersion. The [Upgrade] functions have
	// not converted State; a query of the actor sees the upgraded state.
	Outdated bool
}

// ListStates returns one page of actors with their states, without activating them. S is the state
// message of the kind. The caller needs the permission to read states.
//
//	where, err := actors.Where("customer = ? and status in ?", customer, statuses)
//	page, err := actors.ListStates[*pb.Order](ctx, client, actors.ListQuery{
//		Kind: "order", Where: where, Descending: true, Limit: 20,
//	})
func ListStates[S proto.Message](ctx context.Context, d Directory, q ListQuery) (*StatePage[S], error) {
	q.States = true
	list, err := d.ListActors(ctx, q)
	if err != nil {
		return nil, err
	}
	page := &StatePage[S]{Next: list.Next, MaxAge: list.MaxAge, Total: list.Total}
	for _, a := range list.Actors {
		if uint64(len(a.GetState())) != a.GetStateBytes() {
			return nil, fmt.Errorf("%T listed %s/%s without its state; it must support ListQuery.States", d, q.Kind, a.GetKey())
		}
		state, err := decodeState[S](ActorID{q.Kind, a.GetKey()}, a.GetState())
		if err != nil {
			return nil, err
		}
		page.Actors = append(page.Actors, Listed[S]{a.GetKey(), state, a.GetVersion(), a.GetBehaviorVersion(), a.GetOutdated()})
	}
	return page, nil
}

// CountWhere counts the actors of a kind that match a filter; see [Find]. It reads each matching
// index entry, but no state. With a cluster's client, a count ends at the context's deadline, or after an hour if there is
// none; the client's own timeout applies only to each step.
func CountWhere(ctx context.Context, d Directory, kind, filter string, values ...any) (uint64, error) {
	where, err := Where(filter, values...)
	if err != nil {
		return 0, err
	}
	page, err := d.ListActors(ctx, ListQuery{Kind: kind, Where: where, CountOnly: true})
	if err != nil {
		return 0, err
	}
	if len(page.Actors) > 0 {
		return 0, fmt.Errorf("%T listed actors instead of counting them; it must support ListQuery.CountOnly", d)
	}
	return page.Total, nil
}

func decodeState[S proto.Message](id ActorID, stored []byte) (S, error) {
	state := messageType[S]().New().Interface()
	if err := protocol.DecodeStored(stored, state); err != nil {
		var none S
		return none, fmt.Errorf("the state of %s is not a %s: %w", id, state.ProtoReflect().Descriptor().FullName(), err)
	}
	return state.(S), nil
}
