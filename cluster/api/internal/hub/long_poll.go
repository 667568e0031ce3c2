package hub

import (
	"bytes"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// LongPoll answers a client's long poll from the hub, as the actor's master would; see messages.Follow. It
// calls done at most once, possibly before it returns, with a reply that done may keep but not change. done
// must not block. After cancel, done may never be called.
func (h *Hub) LongPoll(call *messages.Call, done func(*messages.Reply)) (cancel func()) {
	p := &longPoll{id: call.GetId(), digest: protocol.LiveContent(call.GetFollow().GetDigest()), done: done}
	wait := protocol.LiveWait(call)
	minIndex := call.GetMinIndex()
	p.subscriber.retriesItself = true
	if wait > 0 && len(p.digest) > 0 {
		p.subscriber.seen = p.digest
	}
	_, err := h.join(call, &p.subscriber, func(vr *variant, sub *Subscriber) {
		vr.clientTimeout = time.Duration(call.GetTimeoutMs())*time.Millisecond - wait
		if sub.seen != nil && vr.continues(sub.seen, minIndex) {
			vr.attach(sub)
		} else {
			vr.add(sub)
		}
	})
	if err != nil {
		p.fail(err)
		return func() {}
	}
	if wait > 0 {
		p.timer = time.AfterFunc(wait, p.expire)
	}
	p.check()
	return p.end
}

// continues reports whether the variant's value is the value that a client has, or a newer value.
func (vr *variant) continues(digest []byte, index uint64) bool {
	if vr.value == nil || vr.stale || vr.cursor.Ignored || index == 0 {
		return false
	}
	return vr.value.Index > index || (vr.value.Index == index && bytes.Equal(vr.value.Digest, digest))
}

// longPoll is a subscriber that ends with its first value.
type longPoll struct {
	subscriber Subscriber
	id         uint64
	// digest identifies the value that the client has.
	digest []byte
	done   func(*messages.Reply)
	// timer ends the wait.
	timer    *time.Timer
	answered sync.Once
}

func (p *longPoll) check() {
	v, err := p.subscriber.Take(p.check)
	if v == nil && err == nil {
		return
	}
	p.answered.Do(func() {
		p.end()
		if err != nil {
			p.fail(err)
		} else {
			p.done(p.reply(v))
		}
	})
}

// expire ends the wait with a new read, because "unchanged" must reflect all acknowledged commands.
func (p *longPoll) expire() {
	sub, lq := &p.subscriber, p.subscriber.liveQuery
	lq.mu.Lock()
	defer lq.mu.Unlock()
	sub.seen = nil
	if vr := sub.variant; vr != nil && sub.stage == active {
		vr.add(sub)
		lq.advance(vr)
	}
}

func (p *longPoll) end() {
	if p.timer != nil {
		p.timer.Stop()
	}
	p.subscriber.Close()
}

func (p *longPoll) fail(err *actors.Error) {
	r := actors.ToReply(err)
	r.Id = p.id
	p.done(r)
}

// reply shares the payload with the other subscribers.
func (p *longPoll) reply(v *Value) *messages.Reply {
	from := v.Reply
	r := &messages.Reply{
		Id: p.id, Code: from.GetCode(), Payload: from.GetPayload(), Rejection: from.GetRejection(), Message: from.GetMessage(),
		Partition: from.GetPartition(), Term: from.GetTerm(), Index: v.Index, MasterNode: from.GetMasterNode(),
		Version: from.GetVersion(), Digest: from.GetDigest(),
		DependsOnCaller: from.GetDependsOnCaller(), DependsOnTime: from.GetDependsOnTime(),
	}
	// Without a digest, the master is of an earlier release, and the client must pause.
	if len(r.GetDigest()) > 0 && bytes.Equal(v.Digest, p.digest) {
		r.Code = messages.Code_CODE_OK
		r.Unchanged = true
		r.Payload, r.Rejection = nil, nil
		r.Message = ""
	}
	return r
}
