package importer

import (
	"context"
	"crypto/rand"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// sessionLife is how long a session numbers commands. Partitions forget an unused one after an hour.
const sessionLife = 5 * time.Minute

// An attempt is one sending of a row.
type attempt struct {
	task *task
	// request is empty if the row was started before.
	request JournalRequest
	result  result
	// recorded means that the next commit has a final result.
	recorded bool
}

// Answered implements protocol.WindowRequest. A mark that passes the attempt is sent only after that commit.
func (a *attempt) Answered() bool { return a.recorded }

// A sender numbers attempts, sends them and collects their results.
type sender struct {
	cluster Cluster
	now     func() time.Time
	// session numbers the commands since began, with a window for each partition.
	session []byte
	began   time.Time
	windows []protocol.Window[*attempt]
	// arrived signals that ended is not empty.
	arrived chan struct{}

	mu    sync.Mutex
	ended []*attempt
}

// rotate starts a new session if it is time to, and reports whether it did.
func (s *sender) rotate(now time.Time) bool {
	if s.session != nil && now.Sub(s.began).Abs() < sessionLife {
		return false
	}
	_, partitions := s.cluster.Cluster()
	s.session = make([]byte, wire.SessionBytes)
	s.began = now
	s.windows = make([]protocol.Window[*attempt], partitions+1)
	_, _ = rand.Read(s.session) // it never fails: see crypto/rand
	return true
}

// number gives the commands among some attempts their request IDs.
func (s *sender) number(attempts []attempt, now time.Time) JournalBatch {
	batch := JournalBatch{Session: JournalSession{ID: s.session, Time: now}, Requests: make([]JournalRequest, 0, len(attempts))}
	session := batch.Session
	for i := range attempts {
		if a := &attempts[i]; !a.task.started {
			partition := ring.Partition(a.task.Actor.Kind, a.task.Actor.Key, uint32(len(s.windows)-1))
			a.request = JournalRequest{Row: a.task.index, Partition: partition, Session: &session}
			a.request.Sequence, a.request.LowWater = s.windows[partition].Add(a)
			batch.Requests = append(batch.Requests, a.request)
		}
	}
	return batch
}

// send starts an attempt. If its command gets no answer, it asks for the outcome while the cluster
// still knows it.
func (s *sender) send(ctx context.Context, a *attempt) {
	t, id := a.task, a.request
	if t.started {
		s.finish(ctx, a, result{fate: applied, reply: t.reply})
		return
	}
	s.cluster.GoFirst(&messages.Call{
		Kind: t.Actor.Kind, Key: t.Actor.Key, Method: t.Method, Payload: t.Payload,
		Request: &messages.RequestID{Client: id.Session.ID, Sequence: id.Sequence, LowWater: id.LowWater},
	}, func(reply *messages.Reply) {
		first := resultOf(reply)
		if first.fate != unknown {
			s.finish(ctx, a, first)
			return
		}
		askOutcome(s.cluster, a.request, ageOf(a.request, s.now()), func(second result) {
			if second.fate != forgotten {
				second.err = first.err
			}
			s.finish(ctx, a, second)
		})
	})
}

// finish ends an attempt after the further steps of its row, if it has any.
func (s *sender) finish(ctx context.Context, a *attempt, command result) {
	if command.fate != applied || a.task.Finish == nil {
		s.end(a, command)
		return
	}
	go func() {
		switch outcome, problem, err := a.task.Finish(context.WithoutCancel(ctx), command.reply); {
		case err != nil:
			s.end(a, result{fate: unknown, err: err}) // the next run gets the command's reply again
		case problem != "":
			s.end(a, badResult(problem))
		default:
			s.end(a, result{fate: applied, text: outcome})
		}
	}()
}

func (s *sender) end(a *attempt, r result) {
	a.result = r
	s.mu.Lock()
	s.ended = append(s.ended, a)
	first := len(s.ended) == 1
	s.mu.Unlock()
	if first {
		sched.Notify(s.arrived)
	}
}

// takeEnded returns the attempts that have ended since the last call.
func (s *sender) takeEnded() []*attempt {
	s.mu.Lock()
	defer s.mu.Unlock()
	ended := s.ended
	s.ended = make([]*attempt, 0, len(ended))
	return ended
}
