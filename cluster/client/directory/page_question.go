package directory

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/messages"
)

// pageQuestion asks partitions for their portions of one page.
type pageQuestion struct {
	reader *Reader
	page   *messages.ReadPage
	fresh  Freshness
	// timeout is that of the whole page, and ends at the deadline.
	timeout  time.Duration
	deadline time.Time
}

// portion is what one question asks for.
type portion struct {
	span
	after []byte
	// limit is that of the actors, and each that of each partition's actors on an older node. stateBytes limits the states of
	// each partition.
	limit, each, stateBytes int
}

func (q *pageQuestion) counts() bool {
	return q.page.GetFind().GetCount() || q.page.GetList().GetCount()
}

func (q *pageQuestion) filters() bool { return q.page.GetFind() != nil }

// submit asks for the first actors of a portion.
func (q *pageQuestion) submit(ctx context.Context, want portion, done func(*messages.Reply)) {
	left := time.Until(q.deadline)
	if left < 0 {
		done(&messages.Reply{Code: actors.CodeUnavailable, Message: "the list timed out before it had read all partitions"})
		return
	}
	q.reader.submit(ctx, callOf(want.first, q.message(want), q.fresh, left), done)
}

// decode returns the answer for a portion, in the form of a lookup's.
func (q *pageQuestion) decode(want portion, reply *messages.Reply) (*messages.FoundActors, error) {
	partition := want.first
	found := &messages.FoundActors{}
	var err error
	if q.filters() {
		err = decode(reply, partition, found)
	} else {
		err = q.decodeList(reply, partition, found)
	}
	if err != nil {
		return nil, explainOlderNode(err, partition, q.message(want))
	}
	if q.page.GetFind().GetOrderBy() != "" && !found.GetOrdered() {
		return nil, olderNode(partition, lacksOrders)
	}
	// One allocation serves all positions.
	skipped := make([]messages.FoundActor, len(found.GetPositions()))
	for i, position := range found.GetPositions() {
		skipped[i].Position = position
		found.Actors = append(found.Actors, &skipped[i])
	}
	if len(found.GetNext()) > 0 && bytes.Equal(found.GetNext(), want.after) {
		return nil, bug(partition, "makes no progress")
	}
	return found, nil
}

// decodeList reads the answer to a list as that of a lookup.
func (q *pageQuestion) decodeList(reply *messages.Reply, partition uint64, found *messages.FoundActors) error {
	list := &messages.ActorList{}
	if err := decode(reply, partition, list); err != nil {
		return err
	}
	if ask := q.page.GetList(); (ask.GetFirst() != "" || ask.GetLast() != "") && !list.GetBounded() {
		return olderNode(partition, "the first and the last key of lists")
	}
	found.Count = list.GetCount()
	found.Positions = list.GetPositions()
	found.Merged = list.GetMerged()
	for _, a := range list.GetActors() {
		found.Actors = append(found.Actors, &messages.FoundActor{Position: []byte(a.GetKey()), Actor: a})
	}
	if list.GetMore() {
		found.Next = []byte(list.GetNextAfter())
		if len(found.GetNext()) == 0 {
			return bug(partition, "has more actors but no key to continue from")
		}
	}
	return nil
}

// message returns the question for a portion. Without options, older nodes understand the question.
func (q *pageQuestion) message(want portion) *messages.Question {
	page := &messages.ReadPage{
		Descending: q.page.GetDescending(), States: q.page.GetStates(), StateBytes: uint32(want.stateBytes),
		PositionsOnly: q.page.GetPositionsOnly(),
	}
	merge := &messages.MergePartitions{Others: uint32(want.size() - 1), Limit: uint32(want.limit)}
	question := &messages.Question{}
	if ask := q.page.GetFind(); ask != nil {
		find := &messages.FindActors{
			Kind: ask.GetKind(), Where: ask.GetWhere(), OrderBy: ask.GetOrderBy(), Count: ask.GetCount(),
			After: want.after, Limit: uint32(want.each), Others: merge.GetOthers(), Merge: merge, LongPositions: ask.GetLongPositions(),
		}
		page.Selection = &messages.ReadPage_Find{Find: find}
		question.Question = &messages.Question_Find{Find: find}
	} else {
		list := proto.CloneOf(q.page.GetList())
		list.After, list.Limit, list.Merge = string(want.after), uint32(want.each), merge
		page.Selection = &messages.ReadPage_List{List: list}
		question.Question = &messages.Question_List{List: list}
	}
	if page.GetDescending() || page.GetStates() || page.GetPositionsOnly() {
		question.Question = &messages.Question_Page{Page: page}
	}
	return question
}

// explainOlderNode replaces the errors with which released versions reject a newer question or
// filter. They have no code of their own, and would blame the caller.
func explainOlderNode(err error, partition uint64, question *messages.Question) error {
	e, ok := errors.AsType[*actors.Error](err)
	switch {
	case !ok || e.Code != actors.CodeInvalid:
		return err
	case question.GetPage() != nil && errtext.UnknownQuestion.Starts(e.Message):
		return olderNode(partition, "descending order, states and offsets in lists")
	case errtext.UnknownOperator.In(e.Message):
		return olderNode(partition, `"in" and != in filters`)
	case errtext.EmptyFilter.In(e.Message):
		return olderNode(partition, lacksOrders)
	case errtext.LargeFilter.In(e.Message):
		return olderNode(partition, "filters with more than 100 values or 16 KiB")
	}
	return err
}

const lacksOrders = "the order of lists by an index"

func olderNode(partition uint64, lacks string) error {
	return &actors.Error{Code: actors.CodeUnavailable, Partition: partition, Message: fmt.Sprintf(
		"a node that serves or relays partition %d runs an older release, which lacks %s; upgrade all nodes first", partition, lacks)}
}
