package directory

import (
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
	reader  *Reader
	page    *messages.ReadPage
	fresh   Freshness
	timeout time.Duration
}

// portion is what one question asks for.
type portion struct {
	after            []byte
	size, stateBytes int
	// others is how many of the following partitions may answer a lookup too.
	others int
}

func (q *pageQuestion) filters() bool { return q.page.GetFind() != nil }

// ask returns the answer of a partition, in the form of a lookup's, and its lag.
func (q *pageQuestion) ask(ctx context.Context, partition uint64, want portion) (*messages.FoundActors, uint32, error) {
	found, list := &messages.FoundActors{}, &messages.ActorList{}
	var answer proto.Message = list
	if q.filters() {
		answer = found
	}
	question := q.message(want)
	reply, err := q.reader.ask(ctx, partition, question, q.fresh, q.timeout, answer)
	if err != nil {
		return nil, 0, explainOlderNode(err, partition, question)
	}
	found.Count += list.GetCount()
	for _, a := range list.GetActors() {
		found.Actors = append(found.Actors, &messages.FoundActor{Position: []byte(a.GetKey()), Actor: a})
	}
	if list.GetMore() {
		found.Next = []byte(list.GetNextAfter())
		if len(found.GetNext()) == 0 {
			return nil, 0, bug(partition, "has more actors but no key to continue from")
		}
	}
	return found, reply.GetLagMs(), nil
}

// message returns the question for a portion. Without options, older nodes understand the question.
func (q *pageQuestion) message(want portion) *messages.Question {
	page := proto.CloneOf(q.page)
	var plain *messages.Question
	if find := page.GetFind(); find != nil {
		find.After, find.Limit, find.Others = want.after, uint32(want.size), uint32(want.others)
		plain = &messages.Question{Question: &messages.Question_Find{Find: find}}
	} else {
		list := page.GetList()
		list.After, list.Limit = string(want.after), uint32(want.size)
		plain = &messages.Question{Question: &messages.Question_List{List: list}}
	}
	if !page.GetDescending() && !page.GetStates() {
		return plain
	}
	page.StateBytes = uint32(want.stateBytes)
	return &messages.Question{Question: &messages.Question_Page{Page: page}}
}

// explainOlderNode replaces the errors with which released versions reject a newer question or
// filter. They have no code of their own, and would blame the caller.
func explainOlderNode(err error, partition uint64, question *messages.Question) error {
	e, ok := errors.AsType[*actors.Error](err)
	var lacks string
	switch {
	case !ok || e.Code != actors.CodeInvalid:
		return err
	case question.GetPage() != nil && errtext.UnknownQuestion.Starts(e.Message):
		lacks = "descending order and states in lists"
	case errtext.UnknownOperator.In(e.Message):
		lacks = `"in" and != in filters`
	default:
		return err
	}
	return &actors.Error{Code: actors.CodeUnavailable, Partition: partition, Message: fmt.Sprintf(
		"a node that serves or relays partition %d runs an older release, which lacks %s; upgrade all nodes first", partition, lacks)}
}
