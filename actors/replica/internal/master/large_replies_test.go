package master

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// newLargeProbe returns a probe whose actor has a state of some bytes, which each command returns.
func newLargeProbe(t *testing.T, bytes int) *probe {
	p := newProbe(t)
	p.setLevel(ring.Level7)
	p.run(p.script(strings.Repeat("x", bytes)))
	return p
}

// wantReplies checks that repetitions and outcomes have the first replies.
func (p *probe) wantReplies(when string, calls []probeCall, first probeReplies) {
	p.test.Helper()
	for i, c := range calls {
		want := string(first[i].GetPayload())
		again := p.run(c)[0]
		got := []bool{want != "", again.GetReplayed(), string(again.GetPayload()) == want, string(p.outcome(c).GetReply()) == want}
		p.want(fmt.Sprintf("%s, call %d: has a reply, replayed, same reply, same outcome", when, i), got, "[true true true true]")
	}
}

// The unconfirmed replies exceed a session's row, and the state changes after each.
func TestRepetitionGetsALargeReply(t *testing.T) {
	p := newLargeProbe(t, actors.ReplyBytesMax-100)
	calls := []probeCall{p.script("a").withKey(1), p.script("").withKey(2)}
	for n := range uint64(10) {
		calls = append(calls, p.script("b").numbered(n+1, 1))
	}
	first := p.run(calls...)
	p.wantReplies("from the log", calls, first)
	p.failOver()
	p.wantReplies("after a failover", calls, first)
	p.flush()
	p.wantReplies("from the rows", calls, first)
	p.failOver()
	p.wantReplies("after another failover", calls, first)
	p.want("the sessions in memory are small", p.sessions.bytes < 64<<10, true)
	p.wantSettled()
}

func TestManySmallRepliesAreStored(t *testing.T) {
	p := newLargeProbe(t, 4000)
	var calls []probeCall
	for n := range uint64(2200) {
		calls = append(calls, p.script("").numbered(n+1, 1))
	}
	first := p.run(calls...)
	p.flush()
	p.failOver()
	p.wantReplies("beyond the size of a row", calls[2190:], first[2190:])
}

func TestRepetitionGetsALargeReplyWithItsCommit(t *testing.T) {
	p := newLargeProbe(t, 5000)
	p.log.holdEntries = true
	c := p.script("a").withKey(1)
	first := p.run(c)
	again := p.run(c)
	p.want("before the commit", again, "-")
	p.release()
	p.want("reply", again, first)
}

func TestTransactionStoresALargeReply(t *testing.T) {
	p := newLargeProbe(t, 5000)
	calls := []probeCall{p.script("a atomic:b").withKey(1)}
	first := p.run(calls...)
	p.endNextWith(actors.CodeOK)
	p.failOver()
	p.wantReplies("after a failover", calls, first)
}

func TestReplyThatEqualsTheStateIsLoggedOnce(t *testing.T) {
	p := newProbe(t)
	p.setLevel(ring.Level7)
	for n, script := range []string{strings.Repeat("x", 50_000), "a small change"} {
		reply := p.run(p.script(script).withKey(n + 1))[0].GetPayload()
		p.want("size of the entry", len(p.log.entries[len(p.log.entries)-1]) < len(reply)+500, true)
		p.want("logged reply", string(protocol.ReplyOf(p.lastTurn())) == string(reply), true)
	}
}

func TestLargeReplyIsDropped(t *testing.T) {
	for name, cause := range map[string]func(*probe){
		"below level 7": func(p *probe) { p.setLevel(ring.Level6) },
		"by the limit":  func(p *probe) { p.env.Cfg.Limits.StoredReplyBytes = 4500 },
	} {
		p := newLargeProbe(t, 5000)
		cause(p)
		c := p.script("a").withKey(1)
		p.run(c)
		logged := p.lastTurn()
		p.want(name, []bool{logged.GetReplyApart(), logged.GetReplyIsState(), p.run(c)[0].GetReplyDropped()}, "[false false true]")
	}
}

func TestErasureRemovesALargeReply(t *testing.T) {
	p := newLargeProbe(t, 5000)
	c := p.script("secret").withKey(1)
	p.run(c)
	p.flush()
	p.run(p.erasure())
	for _, next := range []func(){p.flush, p.failOver, p.passes} {
		got := p.run(c)[0]
		p.want("bytes, dropped", fmt.Sprint(len(got.GetPayload())+len(p.outcome(c).GetReply()), got.GetReplyDropped()), "0 true")
		next()
	}
	for key, value := range p.store.All() {
		p.want(fmt.Sprintf("the row %q has the reply", key), strings.Contains(string(value), "secret"), false)
	}
}

func TestRepetitionWaitsForADamagedReply(t *testing.T) {
	p := newLargeProbe(t, 5000)
	c := p.script("a").withKey(1)
	p.run(c)
	p.flush()
	p.damage(rows.Key(p.partition().Space, []byte{protocol.ReplyRow}))
	p.want("repetition", p.run(c), "UNAVAILABLE")
	p.wantSettled()
}

// A sole answer would replace the key's row unread, and leave the old reply behind.
func TestExpiredKeyWithALargeReplyIsRead(t *testing.T) {
	p := newLargeProbe(t, 5000)
	p.run(p.script("a").withKey(1))
	p.flush()
	p.failOver()
	p.env.Cfg.Limits.SessionTTL = -1
	p.want("reply", p.run(p.script("small").to("y").withKey(1)), "small")
	p.want("sole answer", p.lastTurn().GetSoleAnswer(), false)
}

func TestWhichRepliesOfClientsAreStoredApart(t *testing.T) {
	p := newLargeProbe(t, 1)
	p.env.Cfg.Limits.StoredReplyBytes = 5000
	s := &session{Session: *apply.NewSession("client")}
	apart := func(sizes ...int) (list []bool) {
		for _, size := range sizes {
			list = append(list, p.sessions.storesApart(s, &messages.Turn{Reply: make([]byte, size)}))
		}
		return list
	}
	p.want("small, large, above the limit", apart(4096, 5000, 5001), "[false true false]")
	s.Add(&messages.Turn{Reply: make([]byte, 5<<20)}, 1, 1, 5<<20)
	p.want("empty and small, in a full row", apart(0, 1), "[false true]")
}
