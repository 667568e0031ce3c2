package replica

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Replay computes what committed entries of one group change in its rows, with the code of a running replica. It
// only reads the store, whose rows of the group must not change until Finish.
type Replay struct {
	group uint64
	batch apply.Batch
}

// NewReplay starts from the rows of consecutive partitions. applied has their applied rows, as in a backup.
func NewReplay(store rows.Store, limits Limits, group uint64, applied []*messages.AppliedRow) *Replay {
	base := proto.CloneOf(applied[0])
	for _, part := range applied[1:] {
		base.Others = append(base.Others, rows.PutMessage(nil, part).Value)
	}
	env := shared.NewEnv(shared.NewNode(Config{Store: store, Limits: limits}), protocol.GroupID(group), 0)
	return &Replay{group, apply.NewBatch(env, base)}
}

// Add applies the next entry with effects. It keeps the entry's byte slices, but not its messages. The result is the
// memory of the states that it had to compute from deltas.
func (r *Replay) Add(index uint64, e *messages.Entry) (patched int, err error) {
	defer r.catch(&err)
	before := r.batch.Patched()
	r.batch.Add(index, e)
	return r.batch.Patched() - before, nil
}

// Finish ends the replay. It returns the new applied rows of the partitions, and the operations on their rows.
func (r *Replay) Finish() (applied []*messages.AppliedRow, ops []rows.Op, err error) {
	defer r.catch(&err)
	group, ops := r.batch.Finish()
	for offset := range rows.Count(group) {
		part, err := rows.PartOf(group, offset)
		if err != nil {
			return nil, nil, err
		}
		applied = append(applied, rows.Standalone(group, part))
	}
	return applied, ops, nil
}

// catch returns as an error what would end a replica.
func (r *Replay) catch(err *error) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("group %d: apply the log to the rows: %v", r.group, cause)
	}
}
