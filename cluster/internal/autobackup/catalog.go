package autobackup

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/ringstore"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// documentName is the key of the actor that stores the state.
	documentName = "backups"
	// callTimeout limits each call of that actor. It is longer than a failover.
	callTimeout = 10 * time.Second
)

// version is the state as it was committed once.
type version struct {
	*backups.ScheduleState
	revision uint64
}

// catalog reads and changes the cluster's state.
type catalog struct{ engine Engine }

// load returns the newest state.
func (c catalog) load(ctx context.Context) (version, error) {
	d, err := ringstore.Get(ctx, c, documentName)
	v := version{&backups.ScheduleState{}, d.Revision}
	if err != nil || d.Revision == 0 {
		return v, err
	}
	if err := json.Unmarshal(d.Data, v.ScheduleState); err != nil {
		return v, fmt.Errorf("the stored backup schedule is invalid: %w", err)
	}
	return v, nil
}

// update applies a change to the newest state and commits it, unless the change fails. It calls
// change again if another node was faster.
func (c catalog) update(ctx context.Context, change func(*backups.ScheduleState) error) (version, error) {
	for {
		v, err := c.load(ctx)
		if err == nil {
			err = change(v.ScheduleState)
		}
		if err != nil {
			return v, err
		}
		data, err := json.Marshal(v.ScheduleState)
		if err != nil {
			return v, err
		}
		if swapped, err := ringstore.Swap(ctx, c, documentName, v.revision, data); swapped || err != nil {
			v.revision++
			return v, err
		}
	}
}

// Invoke implements actors.Client.
func (c catalog) Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	replies := make(chan *messages.Reply, 1)
	c.engine.Submit(&messages.Call{
		Kind: inv.Actor.Kind, Key: inv.Actor.Key, Method: inv.Method, Payload: inv.Payload, Query: inv.Query,
		TimeoutMs: uint32(callTimeout.Milliseconds()),
	}, func(r *messages.Reply) { replies <- r })
	select {
	case r := <-replies:
		return r.GetPayload(), actors.FromReply(r)
	case <-ctx.Done():
		return nil, &actors.Error{Code: messages.Code_CODE_OUTCOME_UNKNOWN, Message: "the request was canceled", Err: ctx.Err()}
	}
}
