package master

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// storedSenders returns the sorted keys of the actors whose sends have rows.
func (r *rooms) storedSenders() (keys []string) {
	from, to := rows.SendSpan(r.state.Partitions()[0].Space)
	r.store.Scan(from, to, func(_, value []byte) error {
		s := &messages.Send{}
		err := proto.Unmarshal(value, s)
		keys = append(keys, s.GetFromKey())
		return err
	})
	slices.Sort(keys)
	return slices.Compact(keys)
}

func (r *rooms) erase(key string) {
	r.call(&messages.Call{Kind: "room", Key: key, Delete: true, Method: protocol.EraseMethod})
}

// erasuresEnd reports whether no erasure waits for sends after a while.
func (r *rooms) erasuresEnd() bool {
	for range 5 {
		r.flush()
		r.advance(2 * time.Second)
	}
	return len(r.state.Erasures(r.state.Partitions()[0]).GetSends()) == 0
}

func TestErasureWaitsOnlyForItsOwnSends(t *testing.T) {
	r := newRooms(t, shared.Limits{})
	r.do("other", "send archive fail")
	r.do("reader", "subscribe")
	r.do("ann", "publish hello")
	r.do("ann", "send archive note")
	r.erase("ann")
	r.erase("mute")
	if !r.erasuresEnd() || slices.Contains(r.storedSenders(), "ann") {
		t.Errorf("erasures wait behind another actor; %v have stored sends", r.storedSenders())
	}
	r.do("bob", "send archive fail")
	r.erase("bob")
	if r.erasuresEnd() {
		t.Error("an erasure does not wait for its actor's failing send")
	}
	r.cured = true
	r.failOver()
	if !r.erasuresEnd() || r.done["fail"] != 2 || r.done["note"] != 1 {
		t.Errorf("in the end, %v have stored sends, and these ran: %v", r.storedSenders(), r.done)
	}
}

// The next master finds rows that a committed entry has removed. With little memory, they are in the middle of a tail.
func TestFailoverAfterTheRemovalOfErasedSends(t *testing.T) {
	for _, flushes := range []bool{false, true} {
		r := newRooms(t, shared.Limits{})
		r.do("other", "send archive fail")
		for _, key := range []string{"bob", "ann", "bob", "ann"} {
			r.do(key, "send archive note")
		}
		r.do("other", "send archive last")
		r.erase("ann")
		r.flush()
		r.advance(3 * time.Second)
		r.env.Cfg.Limits.SendBytes = 1
		r.failOver()
		if flushes {
			r.flush()
		}
		r.cured = true
		r.advance(3 * time.Second)
		r.flush()
		if len(r.storedSenders()) > 0 || r.done["note"] != 4 || r.done["last"] != 1 {
			t.Errorf("%v have stored sends, and these ran: %v", r.storedSenders(), r.done)
		}
	}
}
