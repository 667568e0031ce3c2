package actors_test

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func TestDefinitionOfPresence(t *testing.T) {
	p := newPeers(t)
	p.deploy(24*time.Hour, actors.NewBroadcast[peerText]("peer", "Wave"))
	b := p.behaviors["peer"]
	if !b.JoinMethod().Internal || !p.method("peer", "Leave").Internal {
		t.Error("clients can call a command of Presence")
	}
	if b.Hints().Departure != "Leave" || len(b.Broadcasts()) != 2 {
		t.Errorf("got the departure %q and the broadcasts %v", b.Hints().Departure, b.Broadcasts())
	}

	presence := actors.Presence(peerJoin, peerLeave, time.Second)
	leavingBy := func(kind, name string) actors.Option {
		return actors.Presence(peerJoin, actors.NewCommand[*actors.Departure, peerText](kind, name), time.Second)
	}
	for want, options := range map[string][]actors.Option{
		"given twice":            {presence, presence},
		"not shed.Join":          {actors.Presence(actors.NewCommand[peerText, *actors.Rights]("shed", "Join"), peerLeave, time.Second)},
		"and shed.Leave":         {leavingBy("shed", "Leave")},
		"names Bye":              {leavingBy("peer", "Bye")},
		"names Get":              {leavingBy("peer", "Get"), onPeerGet},
		"period is 999ms":        {actors.Presence(peerJoin, peerLeave, 999*time.Millisecond)},
		"period is 24h0m1s":      {actors.Presence(peerJoin, peerLeave, 24*time.Hour+time.Second)},
		"add actors.Presence":    {peerShout},
		"declared twice":         {presence, peerShout, peerShout},
		"not a broadcast's name": {presence, actors.NewBroadcast[peerText]("peer", "a b")},

		"shed.Shout belongs to another kind": {presence, actors.NewBroadcast[peerText]("shed", "Shout")},
	} {
		wantPanic(t, "Define", want, func() { p.deploy(0, options...) })
	}
}

func TestInvalidBroadcastsAndRights(t *testing.T) {
	p := newPeers(t)
	largest := "room: shout " + strings.Repeat("x", actors.BroadcastBytesMax-len(`""`))
	p.want(largest, 1, "broadcast peer/room")
	p.want(largest+"x", 1, "the limit is 4096")
	p.want("room: shout \xff", 1, "no JSON form")
	p.wantFailure("shed.Shout belongs to another kind", func(tx peerTx) { actors.NewBroadcast[peerText]("shed", "Shout").Send(tx, nil) })
	p.wantFailure("no broadcast", func(tx peerTx) { actors.NewBroadcast[peerText]("peer", "Wave").Send(tx, nil) })
	p.run("join ann@1.1")
	for _, rights := range []*actors.Rights{{Send: []string{"Wave"}}, {Listen: []string{"Shout", "Wave"}}} {
		p.wantFailure("no broadcast", func(tx peerTx) { tx.SetRights("ann", rights) })
	}
}

func TestOtherCommandsHaveNoMember(t *testing.T) {
	p := newPeers(t)
	p.run("join bob@1.1; join ann@1.2")
	var got string
	job := func(tx peerTx) {
		got = tx.Member()
		for m := range actors.Members(tx) {
			got += "/" + m.ID
			break
		}
	}
	if _, err := p.do("room", actors.Input{}, job); err != nil || got != "/ann" {
		t.Errorf("the turn's member and the first one are %q, with %v", got, err)
	}
	if _, err := p.do("room", actors.Input{Claims: &messages.CallerClaims{Attachment: p.attachment("cat@1.3")}}, job); err == nil {
		t.Error("a connection has joined with an ordinary command")
	}
}

func TestHandlerOfTheFirstJoin(t *testing.T) {
	enter := actors.NewCommand[peerText, *actors.Rights]("peer", "Enter")
	for action, want := range map[string]string{
		"schedule": "+ ~members ann", // the timer of presence does not count toward MaxTimers
		"delete":   "to lease/1: Release",
	} {
		p := newPeers(t)
		p.deploy(0, actors.MaxTimers(1), actors.Presence(enter, peerLeave, time.Second),
			actors.On(enter, func(tx peerTx, _ peerText) (*actors.Rights, error) {
				p.act(tx, action)
				return nil, nil
			}))
		p.turn(peerID("room"), "Enter", actors.Input{Claims: &messages.CallerClaims{Attachment: p.attachment("ann@1.1")}})
		if !strings.Contains(p.out.String(), want) {
			t.Errorf("%s: want %q in:\n%s", action, want, p.out.String())
		}
	}
}

func TestLastDepartureDeletesNoData(t *testing.T) {
	for steps, deletions := range map[string]int{
		"grace 1s 1h":    1, // the timer of an expiry is no data
		"room: set x":    0,
		"room: note x":   0,
		"room: schedule": 0,
		"room: watch b":  0,
		"join bob@1.2":   0,

		"grace 1s 1h; room: schedule": 0,
	} {
		newPeers(t).want(steps+"; join ann@1.1; close ann@1.1; deliver room", deletions, "deleted")
	}
	// After a rejected departure, the timer of presence ends in the same turn.
	newPeers(t).want("join ann@1.1; close ann@1.1; reject; deliver", 1, "deleted")
	// A second deletion would log the erased key.
	newPeers(t).want("join ann@1.1; close ann@1.1; room: erase; deliver", 1, "deleted")
}

func TestLastDepartureKeepsAnActorThatMayHaveData(t *testing.T) {
	for name, change := range map[string]func(*peers, *peerRows){
		"withheld state":   func(_ *peers, r *peerRows) { r.Withheld = true },
		"unlisted buckets": func(_ *peers, r *peerRows) { r.namesErr = errors.ErrUnsupported },
		"upgrade that is not stored": func(p *peers, _ *peerRows) {
			p.run("room: set x")
			p.deploy(time.Second, actors.Version(2), actors.Upgrade(2, func(state peerText) error {
				state.Value = ""
				return nil
			}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPeers(t)
			p.run("join ann@1.1; close ann@1.1; reject")
			change(p, p.rowsOf(peerID("room")))
			clear(p.live)
			p.want("deliver", 0, "deleted")
		})
	}
}

func TestDeparturesAreSentInPages(t *testing.T) {
	p := newPeers(t)
	for i := range 201 {
		p.run("join c%d@1.%[1]d", i)
	}
	p.want("send lease/1 room (lease_expired); fire room 10", 200, "to room: Leave")
	p.want("deliver", 201, "handler")
}

func TestLeaseTellsItsHoldersInPages(t *testing.T) {
	p := newPeers(t)
	p.run("call lease/1 Open")
	for i := range 1001 {
		p.store("lease/1", "lease-holders", strconv.Itoa(i), &messages.Send{Kind: "peer", Key: "a", Method: protocol.LeaseExpiredMethod})
	}
	p.want("fire lease/1", 1000, "(lease expired)")
	p.want("call lease/1 Renew", 1, "rejected: expired")
	p.want("wait 1m; fire lease/1", 1, "(lease expired)")
}

func TestRenewalReturnsOnePageOfChanges(t *testing.T) {
	p := newPeers(t)
	p.rowsOf(peerID("lease/1")).State, _ = proto.Marshal(&messages.LeaseState{Due: 1, Confirmed: 5, Changes: 10_006})
	for _, n := range []uint64{6, 10_005, 10_006} {
		p.store("lease/1", "lease-changes", actors.OrderedKey(n), &messages.LeaseChanges{Subjects: []uint64{n}})
	}
	p.want("call lease/1 Renew", 1, "reply {subjects:6 subjects:10005 through:10005}")
}

func TestEachLeaseTimesOutItsOwnMembers(t *testing.T) {
	for lease, member := range map[string]string{"lease/1": "ann", "lease/2": "bob"} {
		p := newPeers(t)
		p.run("join ann@1.1; join bob@2.1; send %s room (lease_expired)", lease)
		p.want("fire room 9", 0, "to room: Leave")
		p.want("fire room", 1, "to room: Leave")
		p.want("deliver", 1, "handler "+member)
	}
}

func TestAllRejectedDeparturesRemoveTheirMembers(t *testing.T) {
	p := newPeers(t)
	p.run("room: set x; join ann@1.1; join bob@1.2; drop ann@1.1; drop bob@1.2; fire room 10; reject")
	p.want("deliver", 2, "- ~members")
}

func TestOutagesAddUp(t *testing.T) {
	p := newPeers(t)
	p.want("join ann@1.1; drop ann@1.1; wait 61s; fire room", 1, "outages:60s")
	p.want("wait 31s; fire room", 1, "outages:90s")
}

func TestJoinThatCanSoonSucceedInvitesARetry(t *testing.T) {
	for step, want := range map[string]uint32{"close ann@1.1": 50, "send lease/1 room (lease_expired)": 100} {
		p := newPeers(t)
		p.run("join ann@1.1; %s", step)
		_, err := p.turn(peerID("room"), "Join", actors.Input{Claims: &messages.CallerClaims{Attachment: p.attachment("ann@1.2")}})
		if got := actors.ToReply(err); got.GetCode() != actors.CodeOverloaded || got.GetRetryAfterMs() != want {
			t.Errorf("after %s: got {%v}, want a pause of %d ms", step, got, want)
		}
	}
}
