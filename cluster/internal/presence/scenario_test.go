package presence

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/actorpb"
)

const (
	annJoins  = "join ann -> lease Open \n lease OK -> ann Join \n"
	annJoined = annJoins + "ann OK talk -> ann may [talk] \n"
)

// Each line has a step and, after an arrow, all calls and callbacks that follow. Each client joins the actor with its name.
//
//	VERB CLIENT             join, resume, close or drop
//	CLIENT CODE [RIGHT]     answer a member's call; the right "replayed" or "malformed" changes the reply instead
//	lease CODE [SUBJECT]    answer the lease's call, with the number of an attachment or the name of a deleted actor
//	tick N                  let N ticks pass
//	renew [SUBJECT]         let a second pass, and answer its renewal
var keeperScenarios = map[string]string{
	"members share a lease, and wait until it is open": `
		tick 20
		join ann   -> lease Open
		resume bob
		tick 4
		lease OK   -> ann Join, bob (resume)
		join cat   -> cat Join`,
	"a lease is never opened twice": `
		join ann   -> lease Open
		join bob
		lease OUTCOME_UNKNOWN -> ann ends UNAVAILABLE, bob ends UNAVAILABLE
		join cat   -> lease Open`,
	"renewals confirm changes, and are retried": annJoined + `
		tick 3
		tick 1     -> lease Renew 1
		lease UNAVAILABLE
		tick 1     -> lease Renew 1
		lease OK malformed
		tick 1     -> lease Renew 1
		lease OK
		tick 4     -> lease Renew 2`,
	"a silent lease ends after four seconds, and late replies do nothing": annJoins + `
		tick 16    -> lease Renew 1
		tick 1     -> ann ends UNAVAILABLE
		ann OK talk
		lease REJECTED
		close ann`,
	"a lease lasts while it has members": annJoined + strings.Repeat("renew\n", 7),
	"a lease outlasts its last member by five seconds": annJoins + `
		ann REJECTED -> ann ends REJECTED
		renew
		join bob     -> bob Join
		bob FAILED   -> bob ends FAILED` + strings.Repeat("\nrenew", 5) + `
		tick 1
		join cat     -> lease Open`,
	"the first reason is reported until the actor answers": annJoined + `
		close ann  -> ann (detach) REASON_CLOSED
		drop ann
		ann UNAVAILABLE
		renew      -> ann (detach) REASON_CLOSED
		renew
		ann OK     -> ann ends`,
	"an actor that lacks the member needs no report": annJoined + `
		drop ann     -> ann (detach) REASON_TIMED_OUT
		ann CONFLICT -> ann ends`,
	"a connection that ends during its join gets no rights": annJoins + `
		close ann
		ann OK talk -> ann (detach) REASON_CLOSED`,
	"a join in doubt starts a grace period": annJoins + `
		ann SESSION_EXPIRED -> ann ends UNAVAILABLE, ann fence
		ann OK              -> ann (detach) REASON_TIMED_OUT
		ann OK`,
	"a join in doubt keeps the client's reason": annJoins + `
		close ann
		ann OUTCOME_UNKNOWN -> ann ends UNAVAILABLE, ann fence
		ann OK              -> ann (detach) REASON_CLOSED`,
	"a stored or malformed reply grants nothing": annJoins + `
		ann OK replayed -> ann (rights)
		ann UNAVAILABLE
		renew           -> ann (rights)
		ann OK malformed`,
	"only changed members read their rights again": annJoined + `
		join bob     -> bob Join
		bob OK talk  -> bob may [talk]
		renew 1      -> ann (rights)
		renew 1
		ann OK sing  -> ann may [sing], ann (rights)
		ann OK hum   -> ann may [hum]
		renew bob    -> bob (rights)
		bob CONFLICT -> bob ends CONFLICT
		renew 2`,
	"unreadable rights are suspended once": annJoined + `
		renew 1        -> ann (rights)
		ann OVERLOADED -> ann may []
		renew          -> ann (rights)
		ann OVERLOADED`,
	"a closed connection needs no rights": annJoined + `
		renew 1    -> ann (rights)
		close ann
		ann OVERLOADED
		renew      -> ann (detach) REASON_CLOSED`,
}

func TestKeeperScenarios(t *testing.T) {
	for name, text := range keeperScenarios {
		t.Run(name, func(t *testing.T) {
			s := &scenario{t: t, members: map[string]*Member{}, open: map[string]func(*messages.Reply){}}
			s.keeper = keeperOf(&messages.Table{Level: 5, PartitionCount: 256, Recovered: 3}, s.submit)
			for i, line := range strings.Split(strings.TrimSpace(text), "\n") {
				step, want, _ := strings.Cut(line, "->")
				s.events = nil
				s.step(append(strings.Fields(step), "", ""))
				if got := strings.Join(s.events, ", "); got != strings.TrimSpace(want) {
					t.Fatalf("line %d: %s: got %q", i+1, strings.TrimSpace(line), got)
				}
			}
		})
	}
}

func keeperOf(table *messages.Table, submit Submit) *Keeper {
	return NewKeeper(Config{Submit: submit, Table: func() *messages.Table { return table }, Random: func() uint64 { return 7 }})
}

type scenario struct {
	t       *testing.T
	keeper  *Keeper
	members map[string]*Member
	// open has the call in flight of each client, and that of the lease.
	open      map[string]func(*messages.Reply)
	lastReply *messages.Reply
	renewals  uint64
	events    []string
}

func (s *scenario) note(words ...any) {
	s.events = append(s.events, strings.TrimSpace(fmt.Sprintln(words...)))
}

func (s *scenario) step(words []string) {
	switch verb, arg := words[0], words[1]; verb {
	case "":
	case "join":
		s.join(arg, &messages.Call{Key: arg, Method: "Join"})
	case "resume":
		s.join(arg, nil)
	case "close":
		s.members[arg].Detach(actors.Closed)
	case "drop":
		s.members[arg].Detach(actors.TimedOut)
	case "tick":
		n, _ := strconv.Atoi(arg)
		for range n {
			s.keeper.Tick()
		}
	case "renew":
		s.step([]string{"tick", "4"})
		s.events = slices.DeleteFunc(s.events, func(e string) bool { return strings.HasPrefix(e, "lease Renew") })
		s.answer("lease", "OK", arg)
	default:
		s.answer(verb, arg, words[2])
	}
}

func (s *scenario) join(client string, c *messages.Call) {
	m, err := s.keeper.Join(Join{
		Actor: actors.ActorID{Kind: "room", Key: client}, Client: client, Call: c, Submit: s.submit,
		Joined: func(r *actors.Rights) { s.note(client, "may", r.GetSend()) },
		Ended: func(r *messages.Reply) {
			if r != nil && r.GetMessage() == "" && r != s.lastReply {
				s.t.Errorf("the keeper ends %s without saying why", client)
			}
			if r == nil {
				s.note(client, "ends")
			} else {
				s.note(client, "ends", strings.TrimPrefix(r.GetCode().String(), "CODE_"))
			}
		},
	})
	if err != nil {
		s.t.Fatal(err)
	}
	s.members[client] = m
}

func (s *scenario) submit(c *messages.Call, done func(*messages.Reply)) {
	caller := c.GetKey()
	if c.GetKind() == protocol.LeaseKind {
		caller = "lease"
	}
	switch c.GetMethod() {
	case protocol.LeaseRenew:
		confirmed := &messages.LeaseChanges{}
		proto.Unmarshal(c.GetPayload(), confirmed)
		s.note(caller, c.GetMethod(), confirmed.GetThrough())
	case protocol.DetachMethod:
		change := &messages.PresenceChange{}
		proto.Unmarshal(c.GetPayload(), change)
		if !proto.Equal(change.GetAttachment(), s.members[caller].attachment()) {
			s.t.Errorf("%s reports the end of {%v}", caller, change.GetAttachment())
		}
		s.note(caller, c.GetMethod(), actorpb.Departure_Reason(change.GetReason()))
	case "":
		fenced := c.GetQuestion().GetOutcome().GetRequest()
		for client, m := range s.members {
			if proto.Equal(fenced, m.requestID()) && c.GetPartition() == ring.Partition("room", client, 256) {
				caller = client
			}
		}
		s.note(caller, "fence")
	default:
		s.note(caller, c.GetMethod())
	}
	s.open[caller] = done
}

func (s *scenario) answer(caller, code, content string) {
	r := &messages.Reply{Code: messages.Code(messages.Code_value["CODE_"+code]), Replayed: content == "replayed"}
	switch {
	case code != "OK":
	case content == "malformed":
		r.Payload = []byte{0xff}
	case caller == "lease":
		s.renewals++
		subject, err := strconv.ParseUint(content, 10, 64)
		if err != nil {
			subject = protocol.ActorHash("room", content)
		}
		r.Payload = encode(&messages.LeaseChanges{Through: s.renewals, Subjects: []uint64{protocol.ActorHash("room", "other"), subject}})
	default:
		r.Payload = encode(&actors.Rights{Send: []string{content}})
	}
	done := s.open[caller]
	if done == nil {
		s.t.Fatalf("%s has no call in flight", caller)
	}
	delete(s.open, caller)
	s.lastReply = r
	done(r)
}
