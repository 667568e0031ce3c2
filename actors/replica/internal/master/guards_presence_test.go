package master

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/lease"
	"github.com/ringmaster/ringmaster/actors/internal/topic"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

type (
	roomText = *wrapperspb.StringValue
	roomTx   = *actors.Tx[roomText]
)

var (
	roomJoin  = actors.NewCommand[roomText, *actors.Rights]("room", "Join")
	roomLeave = actors.NewCommand[*actors.Departure, roomText]("room", "Leave")
	roomDo    = actors.NewCommand[roomText, roomText]("room", "Do")
	roomNews  = actors.NewTopic[roomText]("news")
)

// rooms is a master with topics and leases, whose actors do what a text says.
type rooms struct {
	*fixture
	table *messages.Table
	// runs counts the runs of each text, and done those that succeeded.
	runs, done map[string]int
	// cured ends all failures.
	cured bool
}

func newRooms(t *testing.T, limits shared.Limits) *rooms {
	r := &rooms{fixture: newFixture(t, limits), runs: map[string]int{}, done: map[string]int{}}
	r.table = &messages.Table{PartitionCount: 1, Upgrade: &messages.Upgrade{Finalized: ring.Level6, FromStart: true}}
	r.env.Cfg.Behaviors[protocol.TopicKind] = topic.Behavior()
	r.env.Cfg.Behaviors[protocol.LeaseKind] = lease.Behavior()
	r.env.Cfg.Behaviors["room"] = actors.Define("room", actors.Presence(roomJoin, roomLeave, time.Second), actors.On(roomDo, r.onDo),
		actors.On(roomJoin, func(tx roomTx, _ roomText) (*actors.Rights, error) {
			if tx.Caller().Name == "guest" {
				panic("no guests")
			}
			return &actors.Rights{}, nil
		}),
		actors.On(roomLeave, func(roomTx, *actors.Departure) (roomText, error) {
			r.done["leave"]++
			return nil, nil
		}))
	r.setTable(r.table)
	return r
}

func (r *rooms) onDo(tx roomTx, m roomText) (roomText, error) {
	r.runs[m.GetValue()]++
	switch verb, rest, _ := strings.Cut(m.GetValue(), " "); verb {
	case "send":
		key, text, _ := strings.Cut(rest, " ")
		roomDo.Send(tx, key, wrapperspb.String(text))
	case "later":
		roomDo.Schedule(tx, wrapperspb.String(rest), actors.In(100*time.Millisecond))
	case "subscribe":
		roomNews.Subscribe(tx, roomDo)
	case "publish":
		roomNews.Publish(tx, wrapperspb.String(rest))
	case "ask":
		get.Ask(tx, "silent", nil).Get()
	case "panic":
		panic("it panics")
	case "fail":
		if !r.cured && tx.Actor().Key != "healthy" {
			return nil, errors.New("it fails")
		}
	}
	r.done[m.GetValue()]++
	return nil, nil
}

func (r *rooms) do(key, text string) {
	r.call(&messages.Call{Kind: "room", Key: key, Method: "Do", Payload: encode(wrapperspb.String(text))})
	r.deliver()
}

// deliver loses the asks to the silent actor.
func (r *rooms) deliver() {
	for range r.whileInNetwork() {
		if r.inNetwork[0].Call.GetKey() == "silent" {
			r.inNetwork = r.inNetwork[1:]
		} else {
			r.deliverNext()
		}
	}
}

func (r *rooms) advance(d time.Duration) {
	for range d / r.env.Cfg.Limits.Tick {
		r.ticks(1)
		r.deliver()
	}
}

// asNode makes a call for a member of the lobby.
func (r *rooms) asNode(caller, method string, a *messages.Attachment, request proto.Message) *pending {
	return r.call(&messages.Call{
		Kind: "room", Key: "lobby", Method: method, Payload: encode(request), Caller: caller, Claims: &messages.CallerClaims{Attachment: a},
	})
}

func (r *rooms) pauseTimers() {
	r.table.PausedWork = &messages.PausedWork{Classes: []string{protocol.PauseTimers}}
}

func TestTroubledRoomStillServesTheRuntime(t *testing.T) {
	for _, trouble := range []string{"send archive fail", "send lobby fail", "send lobby panic", "send lobby ask", "later ask", "pause"} {
		t.Run(trouble, func(t *testing.T) {
			r := newRooms(t, shared.Limits{SendsWaiting: 100, SendWindow: 4, SendsToOne: 2})
			r.call(&messages.Call{Kind: protocol.LeaseKind, Key: protocol.LeaseKey(7), Method: protocol.LeaseOpen})
			a := &messages.Attachment{Client: "ann", Lease: 7, Number: 1}
			r.asNode("ann", "Join", a, wrapperspb.String(""))
			for range 110 {
				r.do("lobby", trouble)
			}
			if trouble == "pause" {
				r.pauseTimers()
			}
			for _, method := range []string{protocol.RightsMethod, protocol.ResumeMethod} {
				if got := r.asNode("", method, a, a); got.GetCode() != actors.CodeOK {
					t.Errorf("%s: %v", method, got.Reply)
				}
			}
			r.advance(protocol.LeaseTime + protocol.ReturnTime + time.Second)
			if r.done["leave"] != 1 {
				t.Errorf("%d departures followed the end of the lease, want 1", r.done["leave"])
			}
			for _, method := range []string{"", protocol.EraseMethod} {
				if got := r.call(&messages.Call{Kind: "room", Key: "lobby", Delete: true, Method: method}); got.GetCode() != actors.CodeOK {
					t.Errorf("deletion %q: %v", method, got.Reply)
				}
			}
		})
	}
}

func TestQuarantineConcernsOneCaller(t *testing.T) {
	r := newRooms(t, shared.Limits{})
	join := func(caller string, tab int) *pending {
		return r.asNode(caller, "Join", &messages.Attachment{Client: strconv.Itoa(tab), Lease: 7}, wrapperspb.String(""))
	}
	for tab := range 3 {
		join("guest", tab)
	}
	if got := join("guest", 3); !strings.Contains(got.GetMessage(), "quarantined") {
		t.Errorf("the guest got %v", got.Reply)
	}
	if got := join("owner", 4); got.GetCode() != actors.CodeOK {
		t.Errorf("the owner got %v", got.Reply)
	}
}

func TestPauseHoldsTimersAtEveryStage(t *testing.T) {
	r := newRooms(t, shared.Limits{})
	r.do("retried", "later fail")
	for range 40 {
		r.do("queued", "later ring")
	}
	r.log.holdEntries = true
	r.advance(200 * time.Millisecond)
	r.pauseTimers()
	r.log.holdEntries, r.cured = false, true
	before := r.done["ring"]
	r.do("new", "later ring")
	r.flush()
	r.advance(5 * time.Second)
	if before == 40 || r.done["ring"] != before || r.done["fail"] > 0 {
		t.Errorf("%d timers rang before the pause; at its end: %v", before, r.done)
	}
	r.table.PausedWork = nil
	r.advance(time.Second)
	if r.done["ring"] != 41 || r.done["fail"] != 1 {
		t.Errorf("after the pause: %v", r.done)
	}
}
