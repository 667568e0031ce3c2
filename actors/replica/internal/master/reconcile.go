package master

import (
	"bytes"
	"errors"
	"fmt"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/outbox"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// reconciler makes the group's actors restate their relations after a recovery or a restore; see actors/reconcile.go. Groups that
// lost nothing take part too, because only they know what the others have lost.
//
// It sweeps over the rows of buckets, and runs one turn for each actor with relations. Only the end of a sweep is logged. The
// turns can be repeated, so the next master starts an unfinished sweep again.
type reconciler struct {
	env      *shared.Env
	state    *apply.State
	log      Log
	pipeline *pipeline
	outbox   *outbox.Outbox
	runner   *runner
	quota    *shared.Quota
	// begun is the epoch of the newest sweep. sweep is nil once that has ended.
	begun uint64
	sweep *relationSweep
}

// relationSweep is the progress of a reconciler.
type relationSweep struct {
	// index is the entry that the rows must include. The sends of later turns reach the new history anyway.
	index uint64
	// offset and next are the partition and the key at which the search continues.
	offset int
	next   []byte
	// found counts the actors with relations, and open those whose turns are not committed.
	found, open int
	// failed are the actors whose turns wait for another attempt, and due those whose pause has ended.
	failed, due []actors.ActorID
	// damaged is set if the search has skipped rows.
	damaged bool
}

const (
	// reconcileOpenMax limits the open turns of a sweep, so that they don't fill the queue of a partition.
	reconcileOpenMax = 256
	// reconcileRetryTicks is the interval at which failed turns run again: a second by default.
	reconcileRetryTicks = 20
	// reconcileDamagedTicks is the interval of sweeps that meet damaged rows: ten minutes by default.
	reconcileDamagedTicks = 12_000
)

// ticked starts, continues or ends a sweep.
func (rc *reconciler) ticked() {
	epoch := rc.wantedEpoch()
	if epoch <= rc.state.Base.GetReconciled() {
		rc.sweep = nil
		return
	}
	if epoch > rc.begun { // a further recovery may have undone what a running sweep has restated
		rc.begun = epoch
		rc.sweep = &relationSweep{index: rc.log.LastIndex()}
	}
	switch s := rc.sweep; {
	case s == nil: // the entry with its end is not applied yet
	case rc.state.Stored < s.index: // the search reads only the store
		rc.log.Flush()
	case s.offset < rc.state.Count() || s.open+len(s.failed)+len(s.due) > 0:
		rc.advance(s)
	case !s.damaged:
		rc.finish(s)
	case rc.env.Every(reconcileDamagedTicks): // the skipped rows may have relations, and may be repaired by now
		rc.sweep = &relationSweep{}
	}
}

// report counts a group that has relations, until each of its actors has had one attempt.
func (rc *reconciler) report(b *messages.Backlog) {
	if s := rc.sweep; s != nil && s.found > 0 && s.offset < rc.state.Count() {
		b.ReconcilingGroups = 1
	}
}

// wantedEpoch returns the table's epoch at the newest recovery or restore; 0 if the group needs no sweep.
func (rc *reconciler) wantedEpoch() uint64 {
	if rc.env.Group.First() == ring.SystemPartition || !rc.env.Writes(feature.Reconciliation) {
		return 0
	}
	epoch := rc.env.Table().GetRecovered()
	for _, pt := range rc.state.Partitions() {
		epoch = max(epoch, pt.Restore.GetEpoch())
	}
	return epoch
}

// advance takes as many steps as the node's throttle allows in one tick.
func (rc *reconciler) advance(s *relationSweep) {
	if rc.env.Every(reconcileRetryTicks) && len(s.due) == 0 {
		s.due, s.failed = s.failed, nil
	}
	take := rc.quota.Take
	if rc.outbox.Congested() {
		take = rc.quota.TakeFew // each turn adds sends
	}
	var slots []shared.Slot
	for s.open < reconcileOpenMax && (len(s.due) > 0 || s.offset < rc.state.Count()) {
		slot, ok := take()
		if !ok {
			break
		}
		slots = append(slots, slot)
		if len(s.due) > 0 {
			rc.run(s, s.due[0])
			s.due = s.due[1:]
		} else {
			rc.search(s)
		}
	}
	// An earlier release would let the loop take the same slot again, without a limit.
	for _, slot := range slots {
		rc.quota.Release(slot)
	}
}

// search reads one row. It needs at most two for an actor, however large its buckets are.
func (rc *reconciler) search(s *relationSweep) {
	space := rc.state.Partitions()[s.offset].Space
	row := rc.nextRow(s, space)
	if row == nil {
		s.offset++
		s.next = nil
		return
	}
	id := actors.ActorID{Kind: row.Kind, Key: row.Key}
	if id.Kind != protocol.TopicKind && row.Name < protocol.CountsBucket { // the first of the buckets of relations
		s.next = rows.BucketKey(space, id, protocol.CountsBucket, nil)
		return
	}
	s.next = rows.PrefixEnd(rows.BucketPrefix(space, id)) // one turn restates all its relations
	s.found++
	rc.run(s, id)
}

// nextRow returns the next entry of a bucket, or nil at the end of the partition.
func (rc *reconciler) nextRow(s *relationSweep, space uint64) *rows.Parsed {
	from, to := rows.BucketSpan(space)
	if s.next != nil {
		from = s.next
	}
	var key []byte
	found := func(k, _ []byte) error {
		key = bytes.Clone(k)
		return rows.ErrStop
	}
	err := rows.ScanAround(rc.env.Cfg.Store.Scan, from, to, false, found, func(d rows.Damage) error {
		if d.IsRow() {
			return found(d.From, nil) // its key still names the actor
		}
		s.damaged = true
		return nil
	})
	var row *rows.Parsed
	if errors.Is(err, rows.ErrStop) {
		row, err = rows.Parse(&messages.Row{Key: rows.RelativeKey(key)})
	}
	if err != nil {
		panic(fmt.Errorf("group %d: search for relations: %w", rc.env.Group, err))
	}
	return row
}

// run starts the turn of an actor.
func (rc *reconciler) run(s *relationSweep, id actors.ActorID) {
	method := protocol.ReconcileMethod
	if id.Kind == protocol.TopicKind {
		method = protocol.TopicReconcile
	}
	s.open++
	rc.env.At("replica.reconcile")
	rc.runner.enqueueOwn(id, method, &emptypb.Empty{}, func(reply *messages.Reply) {
		s.open--
		if reply.GetCode() != messages.Code_CODE_OK {
			s.failed = append(s.failed, id)
		}
	})
	rc.env.Wake()
}

func (rc *reconciler) finish(s *relationSweep) {
	b := rc.pipeline.queueBatch()
	b.entry.Reconciled = rc.begun
	rc.sweep = nil
	if s.found > 0 {
		b.report(func() { rc.env.Logger.Info("reconciled the relations after a recovery or restore", "actors", s.found) })
	}
}
