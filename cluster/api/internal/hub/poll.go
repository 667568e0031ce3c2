package hub

import (
	"bytes"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Poll answers a long poll from the feeds, as the actor's master would; see messages.Follow. It
// calls done at most once, possibly before it returns, with a reply that done may keep but not
// change. done must not block. After cancel, it may not be called.
func (h *Hub) Poll(call *messages.Call, done func(*messages.Reply)) (cancel func()) {
	p := &poll{id: call.GetId(), digest: protocol.LiveContent(call.GetFollow().GetDigest()), done: done}
	wait, minIndex := protocol.LiveWait(call), call.GetMinIndex()
	p.follower.retriesItself = true
	if wait > 0 && len(p.digest) > 0 {
		p.follower.seen = p.digest
	}
	_, err := h.join(call, &p.follower, func(f *feed, fl *Follower) {
		if fl.seen != nil && f.continues(fl.seen, minIndex) {
			f.attach(fl)
		} else {
			f.add(fl)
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

// continues reports whether the feed's value is the one that a client has, or a newer one.
func (f *feed) continues(digest []byte, index uint64) bool {
	if f.value == nil || f.stale || f.cursor.Ignored || index == 0 {
		return false
	}
	return f.value.Index > index || f.value.Index == index && bytes.Equal(f.value.Digest, digest)
}

// poll is a follower that ends with its first value.
type poll struct {
	follower Follower
	id       uint64
	// digest identifies the value that the client has.
	digest []byte
	done   func(*messages.Reply)
	// timer ends the wait.
	timer    *time.Timer
	answered sync.Once
}

func (p *poll) check() {
	v, err := p.follower.Take(p.check)
	if v == nil && err == nil {
		return
	}
	p.answered.Do(func() {
		if p.end(); err != nil {
			p.fail(err)
		} else {
			p.done(p.reply(v))
		}
	})
}

// expire ends the wait with a new read, because "unchanged" must reflect all acknowledged commands.
func (p *poll) expire() {
	fl, t := &p.follower, p.follower.topic
	t.mu.Lock()
	defer t.mu.Unlock()
	fl.seen = nil
	if f := fl.feed; f != nil && fl.stage == active {
		f.add(fl)
		t.advance(f)
	}
}

func (p *poll) end() {
	if p.timer != nil {
		p.timer.Stop()
	}
	p.follower.Close()
}

func (p *poll) fail(err *actors.Error) {
	r := actors.ToReply(err)
	r.Id = p.id
	p.done(r)
}

// reply shares the payload with the other followers.
func (p *poll) reply(v *Value) *messages.Reply {
	from := v.Reply
	r := &messages.Reply{
		Id: p.id, Code: from.GetCode(), Payload: from.GetPayload(), Rejection: from.GetRejection(), Message: from.GetMessage(),
		Partition: from.GetPartition(), Term: from.GetTerm(), Index: v.Index, MasterNode: from.GetMasterNode(),
		Version: from.GetVersion(), Digest: from.GetDigest(),
		DependsOnCaller: from.GetDependsOnCaller(), DependsOnTime: from.GetDependsOnTime(),
	}
	// Without a digest, the master is of an earlier release, and the client must pause.
	if len(r.GetDigest()) > 0 && bytes.Equal(v.Digest, p.digest) {
		r.Code, r.Unchanged, r.Payload, r.Rejection, r.Message = messages.Code_CODE_OK, true, nil, nil, ""
	}
	return r
}
