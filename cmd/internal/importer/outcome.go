package importer

import (
	"cmp"
	"fmt"
	"math"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// fate is what became of an attempt.
type fate int

const (
	applied   fate = iota
	bad            // it changed nothing, for a reason that lies in the row
	notRun         // it changed nothing, for a reason that stops the import
	fenced         // it did not run and never will
	unknown        // it may have run, and the cluster can be asked
	forgotten      // it may have run, and the cluster no longer knows
)

type result struct {
	fate fate
	// text is the outcome of an applied row, or the reason for a bad one.
	text string
	// reply is the reply to an applied row's command.
	reply []byte
	// err is why the attempt got no other result.
	err error
}

// reasonBytesMax limits the reason for a bad row, which the journal stores.
const reasonBytesMax = 1000

func badResult(reason string) result {
	return result{fate: bad, text: actors.ErrorText(cmp.Or(reason, "the command failed"), reasonBytesMax)}
}

func rejected(r *messages.Rejection) result {
	if r.GetMessage() == "" {
		return badResult(fmt.Sprintf("rejected (%s)", r.GetCode()))
	}
	return badResult(fmt.Sprintf("rejected (%s): %s", r.GetCode(), r.GetMessage()))
}

// resultOf interprets the reply to a command.
func resultOf(reply *messages.Reply) result {
	switch code := reply.GetCode(); {
	case code == messages.Code_CODE_REJECTED:
		return rejected(reply.GetRejection())
	case code == messages.Code_CODE_OK || reply.GetReplyDropped():
		return result{fate: applied, text: Applied, reply: reply.GetPayload()}
	case code == messages.Code_CODE_FAILED || code == messages.Code_CODE_INVALID:
		return badResult(reply.GetMessage())
	case code == messages.Code_CODE_UNAVAILABLE || code == messages.Code_CODE_NOT_FOUND ||
		code == messages.Code_CODE_FORBIDDEN || code == messages.Code_CODE_UNAUTHENTICATED:
		return result{fate: notRun, err: actors.FromReply(reply)}
	}
	return result{fate: unknown, err: actors.FromReply(reply)}
}

// neverFence is an age at which a partition reports an unknown request as forgotten.
const neverFence = time.Duration(math.MaxInt64)

// ageOf returns how long ago a request was sent, at most.
func ageOf(request JournalRequest, now time.Time) time.Duration {
	// The monotonic clock stands still while a machine sleeps.
	if age := now.Round(0).Sub(request.Session.Time); age >= 0 {
		return age
	}
	return neverFence // the clock was set back
}

// askOutcome resolves a request. It fences a request that has not run, unless the request is too old to be sure.
func askOutcome(c Cluster, request JournalRequest, age time.Duration, done func(result)) {
	id := &messages.RequestID{Client: request.Session.ID, Sequence: request.Sequence, LowWater: request.LowWater}
	ask := &messages.Question_Outcome{Outcome: &messages.AskOutcome{Request: id, AgeMs: uint64(age.Milliseconds())}}
	c.Go(&messages.Call{Partition: request.Partition, Query: true, Question: &messages.Question{Question: ask}},
		func(reply *messages.Reply) {
			outcome := &messages.OutcomeOf{}
			err := actors.FromReply(reply)
			if err == nil {
				err = proto.Unmarshal(reply.GetPayload(), outcome)
			}
			switch state := outcome.GetState(); {
			case err != nil:
				done(result{fate: unknown, err: err})
			case state == messages.OutcomeState_OUTCOME_STATE_COMMITTED:
				done(result{fate: applied, text: Applied, reply: outcome.GetReply()})
			case state == messages.OutcomeState_OUTCOME_STATE_REJECTED:
				done(rejected(outcome.GetRejection()))
			case state == messages.OutcomeState_OUTCOME_STATE_FENCED:
				done(result{fate: fenced})
			default:
				done(result{fate: forgotten, err: ErrInDoubt})
			}
		})
}

// askOutcomes resolves requests concurrently. The results have the order of the requests.
func askOutcomes(c Cluster, requests []JournalRequest, age func(JournalRequest) time.Duration) []result {
	results := make([]result, len(requests))
	var asked sync.WaitGroup
	asked.Add(len(requests))
	for i, request := range requests {
		askOutcome(c, request, age(request), func(r result) {
			results[i] = r
			asked.Done()
		})
	}
	asked.Wait()
	return results
}
