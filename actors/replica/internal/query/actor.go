package query

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// readActor reads the committed state of an actor.
func readActor(pt *apply.Partition, id actors.ActorID, budget *shared.Budget) (*messages.ActorState, error) {
	row, err := pt.Actor(id)
	if err != nil {
		return nil, err
	}
	timers, err := pt.Timers(id)
	if err != nil {
		return nil, err
	}
	buckets, err := bucketSizes(pt.Buckets(id), budget)
	if err != nil {
		return nil, fmt.Errorf("partition %d: count the entries of %s: %w", pt.Number, id, err)
	}
	if row == nil && len(timers) == 0 && len(buckets) == 0 {
		return nil, noActor(id)
	}
	return &messages.ActorState{
		State: row.GetState(), Version: row.GetVersion(), BehaviorVersion: row.GetBehaviorVersion(), Timers: timers,
		Buckets: buckets,
	}, nil
}

func noActor(id actors.ActorID) error {
	return &actors.Error{
		Code:    messages.Code_CODE_NOT_FOUND,
		Message: fmt.Sprintf("%s does not exist: no command has changed it yet, or it was deleted", id),
	}
}

// inspect is readActor with what only the master knows, unless any replica may answer.
func (r *Reader) inspect(pt *apply.Partition, ask *messages.ReadActor, anywhere bool) (*messages.ActorState, error) {
	id := actors.ActorID{Kind: ask.GetKind(), Key: ask.GetKey()}
	if ask.GetEntries() != nil {
		return r.inspectBucket(pt, id, ask)
	}
	state, err := readActor(pt, id, r.env.Budget())
	if err == nil && ask.GetRelated() && len(state.GetBuckets()) > 0 {
		state.Related, err = readRelated(pt.Buckets(id))
	}
	if r.master == nil || anywhere {
		return state, err
	}
	locked := r.master.Locked(id)
	sends := r.master.PendingSends(pt, id)
	switch {
	case err == nil:
		state.Sends, state.Locked = sends, locked
	case actors.CodeOf(err) != actors.CodeNotFound:
	case locked != nil:
		err = &actors.Error{Code: actors.CodeNotFound, Message: fmt.Sprintf(
			"%s does not exist yet; it is locked by a transaction that waits for partition %d", id, locked.GetPartition())}
	case sends.GetTotal() > 0 && ask.GetRelated(): // an error can't carry the sends, so the asking node makes it
		return &messages.ActorState{Sends: sends}, nil
	case sends.GetTotal() > 0:
		err = &actors.Error{Code: actors.CodeNotFound, Message: protocol.OnlySendsText(id.String(), sends.GetTotal())}
	}
	return state, err
}

// inspectBucket answers ReadActor.entries. The answer has no other fields, so that a page neither pays for them nor fails
// with them.
func (r *Reader) inspectBucket(pt *apply.Partition, id actors.ActorID, ask *messages.ReadActor) (*messages.ActorState, error) {
	bucket := ask.GetEntries().GetBucket()
	switch {
	case !ask.GetRelated():
		// Links clear that field, also those of 0.6.0, which would relay an end user's request for entries unchecked.
		return nil, invalid("only nodes may ask for the entries of a bucket; use 'ringmaster actor inspect --bucket'")
	case actors.ReservedKind(id.Kind) || protocol.IsRelationBucket(bucket):
		return nil, invalid(fmt.Sprintf("the bucket %.70q of %s belongs to the cluster, which does not show its entries", bucket, id))
	case actors.ValidateKind(bucket) != nil:
		return nil, invalid(fmt.Sprintf("%.70q is not the name of a bucket; names have a-z, 0-9, _ and -, and start with a letter", bucket))
	}
	page, err := readBucket(pt.Buckets(id), ask.GetEntries(), r.env.Budget(), r.env.Cfg.Limits.AnswerBytes)
	if err == nil && len(page.GetEntries()) == 0 {
		err = requireActor(pt, id)
	}
	return &messages.ActorState{Entries: page}, err
}

// requireActor fails unless an actor has a state, a timer or an entry.
func requireActor(pt *apply.Partition, id actors.ActorID) error {
	if row, err := pt.Actor(id); row != nil || err != nil {
		return err
	}
	_, err := readActor(pt, id, &shared.Budget{Rows: 1, Bytes: 1})
	return err
}

// readBucket reads one page of a bucket. It has at least one entry if any is left, however large that is.
func readBucket(s *rows.Buckets, ask *messages.ReadEntries, left *shared.Budget, room int) (*messages.EntryPage, error) {
	page := &messages.EntryPage{}
	limit := pageSize(ask.GetLimit())
	err := s.Scan(ask.GetBucket(), ask.GetFrom(), nil, false, func(key, value []byte) bool {
		size := len(key) + len(value)
		full := len(page.GetEntries()) == limit || left.Spent() || size > room
		if full && len(page.GetEntries()) > 0 {
			page.More = true
			page.Next = bytes.Clone(key)
			return false
		}
		page.Entries = append(page.Entries, &messages.BucketWrite{Key: bytes.Clone(key), Value: bytes.Clone(value)})
		left.Spend(size)
		room -= size
		return true
	})
	if count := len(page.GetEntries()); count > 0 && rows.IsDamage(err) {
		// The next page reports the damage.
		page.More = true
		page.Next = slices.Concat(page.GetEntries()[count-1].GetKey(), []byte{0})
		return page, nil
	}
	return page, err
}

// OverdueExpiry is [shared.Env.OverdueExpiry] for the committed state of the actor that a question reads. Other
// questions have no firings.
func (r *Reader) OverdueExpiry(req *call.Request) (id actors.ActorID, dues []int64) {
	read := req.Call.GetQuestion().GetRead()
	id = actors.ActorID{Kind: read.GetKind(), Key: read.GetKey()}
	b := r.env.Cfg.Behaviors[id.Kind]
	pt := r.state.PartitionOf(req)
	if !shared.Expires(b) || pt == nil {
		return id, nil
	}
	timers, _ := pt.Timers(id) // readActor reports the error
	return id, r.env.OverdueExpiry(b, timers, r.Now())
}

// bucketSizes counts the entries of each bucket, as far as the budget reaches.
func bucketSizes(s *rows.Buckets, left *shared.Budget) ([]*messages.BucketSize, error) {
	names, err := s.Names(bucketsMax)
	if err != nil {
		return nil, err
	}
	var sizes []*messages.BucketSize
	for _, name := range names {
		if name == protocol.CountsBucket {
			continue
		}
		size := &messages.BucketSize{Bucket: name}
		err := s.Each(name, func(_, value []byte) bool {
			if size.GetEntries() == countedMax || left.Spent() {
				size.More = true
				return false
			}
			size.Entries++
			left.Spend(len(value))
			return true
		})
		if err != nil {
			return nil, err
		}
		if size.GetEntries() > 0 || size.GetMore() {
			sizes = append(sizes, size)
		}
	}
	return sizes, nil
}
