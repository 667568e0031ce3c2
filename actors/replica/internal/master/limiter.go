package master

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/internal/tasks"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/ringstore"
	"github.com/ringmaster/ringmaster/messages"
)

// limiter connects the limiter of tasks with its callers and with its stored grants.
type limiter struct {
	*tasks.Limiter
	master  *Master
	loading bool
	// unsaved has the grants of each answer that are not known to be committed. A repeated request gets the same answer.
	unsaved map[*messages.GrantedPermits][]ringstore.Grant
}

func newLimiter(m *Master) *limiter {
	return &limiter{Limiter: tasks.NewLimiter(m.env.Node), master: m, unsaved: map[*messages.GrantedPermits][]ringstore.Grant{}}
}

// ask answers a node's request for permits, once a majority has confirmed the master. No overload
// refuses it, because running attempts depend on the answer.
func (l *limiter) ask(req *call.Request) {
	m := l.master
	arrivedAt := m.env.Cfg.Steady()
	m.reads.arriveQuestion(req, func() {
		answer := l.Answer(req.Call.GetQuestion().GetPermits(), arrivedAt)
		offset := m.clock.SessionOffset()
		if l.NeedsGrants() && !l.loading {
			l.load(ringstore.Grant{Expires: arrivedAt + offset})
		}
		reply := func() { m.ledger.answer(req, query.Encode(answer, m.state.Applied)) }
		grants := append(l.TakeUnsaved(offset), l.unsaved[answer]...)
		if len(grants) == 0 {
			reply()
			return
		}
		l.unsaved[answer] = grants
		l.call(ringstore.AddGrants.Name(), grants, func(saved *messages.Reply) {
			delete(l.unsaved, answer)
			if saved.GetCode() != messages.Code_CODE_OK {
				answer.Counts = nil
			}
			reply()
		})
	})
}

// load reads the stored grants that follow one. After an error, the next request starts again.
func (l *limiter) load(after ringstore.Grant) {
	l.loading = true
	l.call(ringstore.ReadGrants.Name(), []ringstore.Grant{after}, func(reply *messages.Reply) {
		l.loading = false
		encoded := &wrapperspb.BytesValue{}
		if reply.GetCode() != messages.Code_CODE_OK || proto.Unmarshal(reply.GetPayload(), encoded) != nil {
			return
		}
		page := ringstore.DecodeGrants(encoded)
		l.Inherit(page, l.master.clock.SessionOffset())
		if len(page) > 0 {
			l.load(page[len(page)-1])
		}
	})
}

// call runs a method of the stored grants at this master, so that a successor sees every write that has succeeded.
func (l *limiter) call(method string, grants []ringstore.Grant, done func(*messages.Reply)) {
	payload, _ := proto.Marshal(ringstore.EncodeGrants(grants...)) // bytes always encode
	l.master.env.Post(&ownRequest{l.master, &call.Request{
		Partition: ring.SystemPartition, Done: done,
		Call: &messages.Call{Kind: ring.SystemKind, Key: ringstore.GrantsKey, Method: method, Payload: payload},
	}})
}

// ownRequest is a request that a master makes while it answers another one.
type ownRequest struct {
	master  *Master
	request *call.Request
}

// Deliver implements Result.
func (r *ownRequest) Deliver() {
	m := r.master
	if !m.mode.Allows(shared.ActivityServe) {
		r.request.Answer(m.ledger.notMaster())
		return
	}
	m.admitCall(r.request)
	m.env.Wake()
}
