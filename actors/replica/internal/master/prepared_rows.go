package master

import (
	"cmp"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/messages"
)

// A prepared turn's row has all that any master needs to record its decision, so no handler runs again.

// preparedRow returns the row of a turn with atomic sends, without those sends and their numbers.
func preparedRow(a *activation, t *turn, done *actors.Effects) *messages.PreparedTurn {
	c := t.req.Call
	e := &messages.Turn{
		Kind: a.ID.Kind, Key: a.ID.Key, Method: t.Name(), BehaviorVersion: cmp.Or(done.Version, a.Behavior.Version()),
		Reply: done.Reply, Buckets: done.Buckets, Sends: done.Sends, Timers: done.Timers, Events: done.Events, Works: done.Works,
		Cause: c.GetCause(), Caller: c.GetCaller(), DurationUs: t.tookMicroseconds(), Asked: t.asked(), Sample: done.Sample,
	}
	if t.session != nil {
		e.Request = c.GetRequest()
		e.Digest = t.digest
		e.Content = t.storedContent()
	}
	// The row has the remaining sends and the age itself, so its cause omits them.
	if in := t.Atomic; in != nil {
		e.Cause = &messages.Cause{Cause: &messages.Cause_Atomic{Atomic: &messages.AtomicSend{
			FromKind: in.GetFromKind(), FromKey: in.GetFromKey(), Locked: in.GetLocked(),
			ReplyTo: in.GetReplyTo(), CorrelationId: in.GetCorrelationId(), Forward: in.GetForward(),
		}}}
	}
	if done.Deleted {
		e.State = &messages.StateChange{Change: &messages.StateChange_Deleted{Deleted: true}}
	} else if done.Changed {
		e.State = &messages.StateChange{Change: &messages.StateChange_Whole{Whole: done.State}}
	}
	if done.Erased {
		e.Erasure = &messages.Erasure{}
	}
	row := &messages.PreparedTurn{Turn: e}
	for _, task := range done.Canceled {
		row.CanceledTasks = append(row.CanceledTasks, &messages.TaskLabel{Name: task.Name, Label: task.Label})
	}
	if t.req.Span != nil {
		row.Trace = t.req.Span.Context()
	}
	return row
}

// preparedBytes estimates what a prepared turn adds to its entry.
func preparedBytes(row *messages.PreparedTurn) int {
	e := row.GetTurn()
	if row.Trace != nil || row.CanceledTasks != nil || (e.Cause != nil && e.GetCause().GetAtomic() == nil) {
		return proto.Size(row) // which is too slow for the usual transactions
	}
	n := 2*len(e.GetKey()) + len(e.GetState().GetWhole()) + len(e.GetReply()) + len(e.GetCaller()) + len(e.GetAsked()) + len(e.GetSample())
	for _, w := range e.GetBuckets() {
		n += len(w.GetBucket()) + len(w.GetKey()) + len(w.GetValue()) + bucketOverhead
	}
	return n + turnOverhead + otherEffectsBytes(e) + atomicCauseBytes(e.GetCause().GetAtomic()) + atomicSendsBytes(row.GetSends())
}

func atomicSendsBytes(sends []*messages.Send) (n int) {
	for _, s := range sends {
		n += len(s.GetKey()) + len(s.GetFromKey()) + len(s.GetPayload()) + len(s.GetCorrelationId()) + sendOverhead
	}
	return n
}

// effectsOf returns the effects of a prepared turn. The recorder changes sends, timers and tasks, so they are copies.
func effectsOf(row *messages.PreparedTurn) *actors.Effects {
	e := row.GetTurn()
	done := &actors.Effects{
		Reply: e.GetReply(), State: e.GetState().GetWhole(), Version: e.GetBehaviorVersion(), Sample: e.GetSample(),
		Deleted: e.GetState().GetDeleted(), Erased: e.Erasure != nil, Buckets: e.GetBuckets(), Events: e.GetEvents(),
		Sends: cloneAll(e.GetSends()), Timers: cloneAll(e.GetTimers()), Works: cloneAll(e.GetWorks()),
	}
	done.Changed = e.State != nil && !done.Deleted
	for _, task := range row.GetCanceledTasks() {
		done.Canceled = append(done.Canceled, actors.CanceledTask{Name: task.GetName(), Label: task.GetLabel()})
	}
	return done
}

func cloneAll[M proto.Message](list []M) (copies []M) {
	for _, m := range list {
		copies = append(copies, proto.CloneOf(m))
	}
	return copies
}

// startPrepared returns the turn of a request that an earlier master has prepared, and counts it as pending. The
// turn has no payload, so it can't run again.
func (l *ledger) startPrepared(stored apply.Prepared) *turn {
	e := stored.GetTurn()
	req := &call.Request{Partition: stored.Partition.Number, Done: func(*messages.Reply) {}, Call: &messages.Call{
		Kind: e.GetKind(), Key: e.GetKey(), Method: e.GetMethod(), Request: e.GetRequest(), Cause: e.GetCause(),
		Caller: e.GetCaller(), Trace: stored.GetTrace(),
	}}
	l.started(req)
	t := l.newTurn(req)
	t.Method = &actors.Method{Kind: e.GetKind(), Name: e.GetMethod()}
	t.digest = e.GetDigest()
	t.canonical = cmp.Or(e.GetContent(), e.GetDigest())
	t.began = stored.GetBegan()
	t.logged = true
	t.askedBefore = e.GetAsked()
	t.Fired = e.GetCause().GetFired()
	t.took = time.Duration(e.GetDurationUs()) * time.Microsecond
	return t
}
