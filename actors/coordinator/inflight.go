package coordinator

import (
	"cmp"
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/messages"
)

// inFlight tracks the requests in flight, at this node's replica and at other nodes.
//
// The replica answers the caller directly, without notifying the coordinator. So the local requests are a list
// from which answered requests are dropped occasionally. The coordinator needs the list to answer the requests
// that the replica never will.
type inFlight struct {
	self      string
	local     []*call.Request
	localHead int
	// remote maps numbers to forwarded requests. Iterate with byNumber only.
	remote map[uint64]*call.Request
	// localLongPolls and remoteLongPolls count the long polls of live queries among them.
	localLongPolls, remoteLongPolls int
	// due is a lower bound for the next deadline or resend.
	due int64
}

func newInFlight(self string) inFlight {
	return inFlight{self: self, remote: make(map[uint64]*call.Request), due: math.MaxInt64}
}

func (f *inFlight) addLocal(r *call.Request) {
	f.due = min(f.due, r.Deadline)
	f.trim()
	if !r.Trail.Listed {
		r.Trail.Listed = true
		f.local = append(f.local, r)
		f.localLongPolls += longPolls(r)
	}
}

func (f *inFlight) addRemote(r *call.Request) {
	f.due = min(f.due, r.Deadline, r.Trail.ResendAt)
	f.remote[r.Trail.Number] = r
	f.remoteLongPolls += longPolls(r)
}

func (f *inFlight) removeRemote(r *call.Request) {
	if f.remoteLongPolls > 0 && f.remote[r.Trail.Number] != nil {
		f.remoteLongPolls -= longPolls(r)
	}
	delete(f.remote, r.Trail.Number)
}

// trim drops answered requests at the front of the local list.
func (f *inFlight) trim() {
	for f.localHead < len(f.local) && f.local[f.localHead].Answered() {
		if f.localLongPolls > 0 {
			f.localLongPolls -= longPolls(f.local[f.localHead])
		}
		f.local[f.localHead] = nil
		f.localHead++
	}
	if f.localHead == len(f.local) {
		f.local, f.localHead = f.local[:0], 0
	}
}

// sweepLocal drops local requests that were answered or sent elsewhere, and the requests for which drop returns true.
func (f *inFlight) sweepLocal(drop func(*call.Request) bool) {
	kept := f.local[:0]
	for _, r := range f.local[f.localHead:] {
		if !r.Answered() && r.Trail.Node == f.self && !drop(r) {
			kept = append(kept, r)
			continue
		}
		r.Trail.Listed = false
		f.localLongPolls -= longPolls(r)
	}
	clear(f.local[len(kept):])
	f.local, f.localHead = kept, 0
}

// localFull reports whether at least limit local requests were in flight at the last
// sweep.
func (f *inFlight) localFull(limit int) bool {
	f.trim()
	return len(f.local)-f.localHead-f.localLongPolls >= limit
}

// byNumber returns the forwarded requests that pick selects, in order.
func (f *inFlight) byNumber(pick func(*call.Request) bool) []*call.Request {
	var found []*call.Request
	for _, r := range f.remote {
		if pick(r) {
			found = append(found, r)
		}
	}
	slices.SortFunc(found, func(a, b *call.Request) int { return cmp.Compare(a.Trail.Number, b.Trail.Number) })
	return found
}

// attemptBits is the part of a forwarded call's ID that counts the attempt. The rest is the
// request's number. This identifies a late reply to an earlier attempt.
const attemptBits = 16

func forwardID(r *call.Request) uint64 {
	return r.Trail.Number<<attemptBits | uint64(r.Trail.Attempt)
}

// firstNumber is where an incarnation starts to count its requests. A reply to an earlier
// incarnation may still arrive, after a paused master or a slow link, and must not answer a new
// request. So each incarnation starts at a random point. The top two bits stay free, which leaves
// room to count.
func firstNumber(session []byte) uint64 {
	return xxhash.Sum64(session) >> (attemptBits + 2)
}

func splitForwardID(id uint64) (number uint64, attempt uint16) {
	return id >> attemptBits, uint16(id)
}

// forwardedCall returns the call as it is sent to another node. The original stays
// unchanged: an earlier copy may still be in a send queue.
func forwardedCall(r *call.Request, now int64) *messages.Call {
	c := r.Call
	left := max(1, (r.Deadline-now)/1e6)
	return &messages.Call{
		Id:             forwardID(r),
		Kind:           c.GetKind(),
		Key:            c.GetKey(),
		Method:         c.GetMethod(),
		Payload:        c.GetPayload(),
		Request:        c.GetRequest(),
		TimeoutMs:      uint32(min(left, math.MaxUint32)),
		IdempotencyKey: c.GetIdempotencyKey(),
		KeyAlias:       c.GetKeyAlias(),
		Query:          c.GetQuery(),
		Cause:          c.GetCause(),
		Question:       c.GetQuestion(),
		Partition:      c.GetPartition(),
		MaxLagMs:       c.GetMaxLagMs(),
		MinIndex:       c.GetMinIndex(),
		Delete:         c.GetDelete(),
		Trace:          traceOf(r),
		Caller:         c.GetCaller(),
		Claims:         c.GetClaims(),
		Follow:         c.GetFollow(),
		AskerKind:      c.GetAskerKind(),
		AskerKey:       c.GetAskerKey(),
	}
}

// withoutWait removes the wait for events from a question. A probe needs an immediate
// answer to find out whether the node is the master; the client then continues the watch.
func withoutWait(q *messages.Question) *messages.Question {
	if q.GetChanges().GetWaitMs() > 0 {
		q = proto.CloneOf(q)
		q.GetChanges().WaitMs = 0
	}
	w := q.GetWatch()
	if w.GetWaitMs() == 0 {
		return q
	}
	return &messages.Question{Question: &messages.Question_Watch{Watch: &messages.WatchEvents{
		Kind: w.GetKind(), Key: w.GetKey(), After: w.GetAfter(), Limit: w.GetLimit(), FromNow: w.GetFromNow(),
		MaxBytes: w.GetMaxBytes(), Strict: w.GetStrict(),
	}}}
}
