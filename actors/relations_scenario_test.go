package actors_test

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/actorpb"
)

// TestRelationScenarios runs the scenarios of watches, members and leases in testdata/relations. A block "new" starts without
// actors at the time 100s, and "then" continues. Each line has steps, separated by semicolons. The output lists all effects,
// except those of lines that start with "given". Regenerate with -rewrite, and review the difference.
//
//	A: ACTION, ...                 run a handler; see peers.act
//	call A METHOD {REQUEST}        run any method; write _ for a space in its name
//	send FROM A METHOD {REQUEST}   the same, with a sender
//	deliver [A...], lose           run or drop the waiting sends; those to topics and leases are only printed
//	delete A                       delete an actor without a handler
//	fail A, recover A              give the master's verdict
//	fire A [N]                     run the next timer, or the next N
//	wait DURATION                  let time pass, without timers
//	save A, restore A              copy an actor's rows, and go back to them
//	join, resume, rights, drop, close CLIENT@LEASE.NUMBER
//	                               make a node's call to the actor "room"
//	grace DURATION [EXPIRY]        deploy another program; the grace period is 10s at first, and 0s removes presence
//	level N, reject                set the feature level; reject all further notices, joins and departures
func TestRelationScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata/relations", func(t *testing.T, path string) {
		var p *peers
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) (out string) {
			if d.Cmd == "new" {
				p = newPeers(t)
			}
			for line := range strings.Lines(d.Input) {
				steps, silent := strings.CutPrefix(line, "given ")
				if text := p.run("%s", steps); !silent {
					out += text
				}
			}
			return out
		})
	})
}

// run takes steps, and returns their output.
func (p *peers) run(format string, args ...any) string {
	p.out.Reset()
	for step := range strings.SplitSeq(fmt.Sprintf(format, args...), ";") {
		step, request, _ := strings.Cut(strings.TrimSpace(step), " {")
		if words := strings.Fields(step); !p.control(words[0], words[1:]) {
			p.printf("%s", step)
			p.startTurn(words[0], words[1:], strings.TrimSuffix(request, "}"))
		}
	}
	return p.out.String()
}

// control takes a step that changes the surroundings of the actors. It returns false for any other.
func (p *peers) control(verb string, args []string) bool {
	switch verb {
	case "deliver":
		p.deliver(args...)
	case "lose":
		p.network = nil
	case "wait":
		p.now = p.now.Add(p.duration(args[0]))
	case "save":
		p.saved[peerID(args[0])] = p.rowsOf(peerID(args[0])).clone()
	case "restore":
		p.stored[peerID(args[0])] = p.saved[peerID(args[0])].clone()
		clear(p.live)
	case "grace":
		var options []actors.Option
		if len(args) > 1 {
			options = append(options, actors.ExpireAfter(p.duration(args[1])))
		}
		p.deploy(p.duration(args[0]), options...)
	case "level":
		p.host.Level = func() uint32 { return uint32(p.number(args[0])) }
	case "reject":
		p.rejects = true
	default:
		return false
	}
	return true
}

func (p *peers) startTurn(verb string, args []string, request string) {
	switch id := peerID(args[0]); verb {
	case "call":
		p.call(id, strings.ReplaceAll(args[1], "_", " "), request, actors.Input{})
	case "send":
		p.call(peerID(args[1]), strings.ReplaceAll(args[2], "_", " "), request, actors.Input{From: id})
	case "delete":
		p.commit(id, p.activation(id).Delete())
	case "fail":
		p.call(id, protocol.FailingMethod, `change:CHANGE_FAILING cause:"boom"`, actors.Input{})
	case "recover":
		verdict, _ := proto.Marshal(&actors.Notice{Change: actors.Recovered})
		p.fire(id, verdict)
	case "fire":
		for range p.number(append(args, "1")[1]) {
			p.fire(id, nil)
		}
	case "join", "resume", "rights", "drop", "close":
		p.asNode(verb, p.attachment(args[0]))
	default:
		p.do(strings.TrimSuffix(verb, ":"), actors.Input{}, func(tx peerTx) {
			for action := range strings.SplitSeq(strings.Join(args, " "), ", ") {
				p.act(tx, action)
			}
		})
	}
}

func (p *peers) asNode(verb string, a *messages.Attachment) {
	in := actors.Input{Claims: &messages.CallerClaims{Attachment: a}}
	method := "(" + verb + ")"
	var request proto.Message = a
	switch verb {
	case "join":
		method, request = "Join", nil
		in.Caller, in.Claims.EndUser = "user", true
		in.Claims.Claims = []*messages.CallerClaim{{Name: "team", Values: []string{"red"}}}
	case "drop", "close":
		reason := map[string]actorpb.Departure_Reason{"drop": actors.TimedOut, "close": actors.Closed}[verb]
		method, request = protocol.DetachMethod, &messages.PresenceChange{Attachment: a, Reason: int32(reason)}
	}
	in.Payload, _ = proto.Marshal(request)
	p.turn(peerID("room"), method, in)
}

// act does one thing in a handler. The state "failing-CAUSE" is failing, like that of a parked run.
func (p *peers) act(tx peerTx, action string) {
	switch verb, arg, _ := strings.Cut(action, " "); verb {
	case "set":
		tx.State.Value = arg
	case "note":
		peerNotes.Put(tx, arg, wrapperspb.String(""))
	case "schedule":
		peerDo.Schedule(tx, nil, actors.In(time.Hour))
	case "delete":
		tx.Delete()
	case "erase":
		tx.Erase()
	case "watch":
		tx.Watch(peerID(arg), peerNoticed)
	case "unwatch":
		tx.Unwatch(peerID(arg))
	case "subscribe":
		actors.NewTopic[peerText](arg).Subscribe(tx, peerDo)
	case "dismiss":
		tx.Dismiss(arg)
	case "promote":
		tx.SetRights(arg, &actors.Rights{Send: []string{"Shout"}})
	case "shout":
		peerShout.Send(tx, wrapperspb.String(arg))
	case "members":
		for m := range actors.Members(tx) {
			p.printf("  %s of %v since %s", m.ID, m.Caller, inSeconds(m.Since.UnixNano()))
		}
	default:
		p.t.Fatalf("unknown action %q", action)
	}
}

func (p *peers) printf(format string, args ...any) {
	p.out.WriteString(strings.TrimRight(fmt.Sprintf(format, args...), " ") + "\n")
}

func (p *peers) printEffects(id actors.ActorID, e actors.Effects) {
	if e.Deleted {
		p.printf("  deleted")
	}
	if e.Changed && id.Kind == protocol.LeaseKind {
		p.printf("  state %s", p.decode(e.State, &messages.LeaseState{}))
	}
	for _, w := range e.Buckets {
		p.printWrite(w)
	}
	for _, c := range e.Timers {
		switch timer := c.GetTimer(); {
		case timer == nil:
			p.printf("  timer %s ends", c.GetName())
		case timer.GetEvery() > 0:
			p.printf("  timer %s at %s, every %s", c.GetName(), inSeconds(timer.GetDue()), inSeconds(timer.GetEvery()))
		default:
			p.printf("  timer %s at %s", c.GetName(), inSeconds(timer.GetDue()))
		}
	}
	for _, s := range e.Atomic {
		p.printSend("atomic", s)
	}
	for _, s := range e.Sends {
		p.printSend("to", s)
	}
	for _, b := range e.Broadcasts {
		p.printf("  broadcast %s/%s %s %s", b.GetKind(), b.GetKey(), b.GetName(), b.GetJson())
	}
}

func (p *peers) printWrite(w *messages.BucketWrite) {
	key := string(w.GetKey())
	var value proto.Message = &messages.Relation{}
	switch w.GetBucket() {
	case protocol.CountsBucket:
		value = &messages.RelationCounts{}
		if key == protocol.SummaryKey {
			value = &messages.PresenceSummary{}
		}
	case protocol.MembersBucket:
		value = &messages.PresenceMember{}
	case protocol.AttachedBucket:
		key = fmt.Sprint(binary.BigEndian.Uint64(w.GetKey()), "/", key[8:])
	case protocol.LostBucket:
		key = inSeconds(int64(binary.BigEndian.Uint64(w.GetKey()))) + "/" + key[8:]
	case "lease-changes":
		key = strconv.FormatUint(actors.KeyNumber(key), 10)
		value = &messages.LeaseChanges{}
	case "lease-holders":
		key = fmt.Sprintf("%x", key)
		value = &messages.Send{}
	}
	if w.GetDeleted() {
		p.printf("  - %s %s", w.GetBucket(), key)
	} else {
		p.printf("  + %s %s %s", w.GetBucket(), key, p.decode(w.GetValue(), value))
	}
}

func (p *peers) printSend(how string, s *messages.Send) {
	var request proto.Message = &messages.Relation{}
	if m := p.method(s.GetKind(), s.GetMethod()); m != nil {
		request = m.Request.New().Interface()
	}
	to := strings.TrimPrefix(strings.TrimPrefix(s.GetKind()+"/"+s.GetKey(), "peer/"), "ringmaster-")
	correlation := strings.Replace(s.GetCorrelationId(), "\x00", "for ", 1)
	p.printf("  %s %s: %s %s %s", how, to, s.GetMethod(), p.decode(s.GetPayload(), request), correlation)
}

func (p *peers) printReply(m *actors.Method, e actors.Effects) {
	switch {
	case e.Rejection != nil:
		p.printf("  rejected: %s", e.Rejection.GetCode())
	case len(e.Reply) == 0:
	case protocol.IsRelationMethod(m.Name):
		p.printf("  reply %s", p.decode(e.Reply, &actors.Rights{}))
	default:
		p.printf("  reply %s", p.decode(e.Reply, m.Reply.New().Interface()))
	}
}

// decode describes an encoded message. It omits the parts of a member and a summary that handlers and replies show.
func (p *peers) decode(data []byte, m proto.Message) string {
	p.check(proto.Unmarshal(data, m))
	switch m := m.(type) {
	case *messages.PresenceMember:
		m.Caller, m.Claims = "", nil
		m.Rights, m.Since = nil, 0
	case *messages.PresenceSummary:
		m.Leave, m.Grace = "", 0
	}
	return brief(m)
}

// brief is a stable text format. All fields of the type int64 are times.
func brief(message proto.Message) string {
	if a, ok := message.(*messages.Attachment); ok {
		return fmt.Sprintf("%s@%d.%d", a.GetClient(), a.GetLease(), a.GetNumber())
	}
	m := message.ProtoReflect()
	var parts []string
	for i := range m.Descriptor().Fields().Len() {
		switch f := m.Descriptor().Fields().Get(i); {
		case f.IsList():
			for j := range m.Get(f).List().Len() {
				parts = append(parts, briefField(f, m.Get(f).List().Get(j)))
			}
		case m.Has(f):
			parts = append(parts, briefField(f, m.Get(f)))
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return "{" + strings.Join(parts, " ") + "}"
}

func briefField(f protoreflect.FieldDescriptor, v protoreflect.Value) string {
	switch f.Kind() {
	case protoreflect.BoolKind:
		return f.TextName()
	case protoreflect.EnumKind:
		return string(f.Enum().Values().ByNumber(v.Enum()).Name())
	case protoreflect.MessageKind:
		return f.TextName() + ":" + brief(v.Message().Interface())
	case protoreflect.Int64Kind:
		return f.TextName() + ":" + inSeconds(v.Int())
	case protoreflect.BytesKind:
		return fmt.Sprintf("%s:%q", f.TextName(), v.Bytes())
	}
	return f.TextName() + ":" + v.String()
}

func inSeconds(nanos int64) string { return strconv.FormatFloat(float64(nanos)/1e9, 'f', -1, 64) + "s" }
