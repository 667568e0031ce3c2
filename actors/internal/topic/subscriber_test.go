package topic

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

type note = *wrapperspb.StringValue

var (
	hear   = actors.NewCommand[note, note]("toy", "Hear")
	listen = actors.NewCommand[note, note]("toy", "Listen")
)

// TestSubscriberAndPublisher steps through the other side of the protocol, which package actors implements.
//
//	call TOPIC ACTION...       run a handler; see subscriberFixture.act. With count=N, it acts on N topics. in=send, atomic or task
//	                           gives the turn a cause, and room=CODE the answer to an earlier ask; ask=KIND changes its receiver
//	message TOPIC N ACTION...  deliver a message, with previous=N, left=N, delay=DURATION, and its time as at=DURATION
//	probe TOPIC                deliver a probe. Both are for the newest subscription, or for the one with id=N
//	repeat-turns, no-host      run the next turns as rehearsals and checks do
//	wait DURATION, level N     change the time or the feature level
func TestSubscriberAndPublisher(t *testing.T) {
	testkit.RunSteps(t, "testdata/subscriber.txt", *rewrite, func(t *testing.T) func(testkit.Step) []string {
		f := &subscriberFixture{numbers: map[uint32]int{}, ids: []uint32{0}}
		f.actorFixture = activate(t, actors.Define("toy", actors.On(hear, f.act), actors.On(listen, f.act)), "toy")
		return func(s testkit.Step) []string {
			f.events, f.current = nil, s
			f.step(s)
			return f.events
		}
	})
}

type subscriberFixture struct {
	*actorFixture
	current testkit.Step
	// Scenarios number the subscriptions from 1. ids and numbers translate.
	ids     []uint32
	numbers map[uint32]int
}

func (f *subscriberFixture) act(tx *actors.Tx[note], _ note) (note, error) {
	s := f.current
	if s.Verb == "message" {
		f.event("runs%s", tx.CorrelationID()) // a handler must not see the header
	}
	for _, name := range namesOf(s) {
		topic := actors.NewTopic[note](name)
		for i := 1; s.Arg(i) != ""; i++ {
			switch s.Arg(i) {
			case "subscribe":
				topic.Subscribe(tx, hear)
			case "subscribe-listen":
				topic.Subscribe(tx, listen)
			case "unsubscribe":
				topic.Unsubscribe(tx)
			case "publish":
				topic.Publish(tx, wrapperspb.String(strings.Repeat("n", s.Int("bytes", 0))))
			case "publish-invalid":
				topic.Publish(tx, wrapperspb.String("\xff"))
			case "send":
				actors.NewCommand[note, note]("other", protocol.TopicPublish).Send(tx, "other", nil)
			case "leave-sports":
				actors.NewTopic[note]("sports").Unsubscribe(tx)
			case "fail":
				return nil, errors.New("it fails")
			}
		}
	}
	return nil, nil
}

func (f *subscriberFixture) step(s testkit.Step) {
	h := protocol.TopicHeader{Relation: uint64(f.ids[s.Int("id", len(f.ids)-1)]), Batch: 1}
	topic := actors.ActorID{Kind: kind, Key: s.Arg(0)}
	switch s.Verb {
	case "call":
		f.turn(hear.Name(), inputOfCall(s))
	case "message":
		h.Number = uint64(s.Number(1))
		h.Previous = uint64(s.Int("previous", 0))
		h.Left = uint64(s.Int("left", 0))
		h.Delay = uint64(f.duration(s.Options["delay"]))
		if at := s.Options["at"]; at != "" {
			h.Time = uint64(start.Add(f.duration(at)).UnixNano())
		}
		f.turn(hear.Name(), actors.Input{From: topic, CorrelationID: h.Encode()})
	case "repeat-turns":
		f.host.Repeats = true
	case "no-host":
		f.live.SetHost(nil)
	case "probe":
		f.turn(protocol.ProbeMethod, actors.Input{From: topic, CorrelationID: h.Encode()})
	default:
		f.commonStep(s)
	}
}

func inputOfCall(s testkit.Step) (in actors.Input) {
	switch s.Options["in"] {
	case "send":
		in.From = actors.ActorID{Kind: "toy", Key: "other"}
	case "atomic":
		in.Atomic = &messages.AtomicSend{}
	case "task":
		in.Task = &actors.TaskInfo{}
	}
	if code := s.Options["room"]; code != "" {
		reply := &messages.Reply{Code: messages.Code(messages.Code_value["CODE_"+code]), Message: "sorry"}
		reply.Rejection = &messages.Rejection{Message: "it is full"}
		in.Answers.Asks = []*protocol.Ask{{Kind: cmp.Or(s.Options["ask"], kind), Key: "news", Method: protocol.TopicRoom, Reply: reply}}
	}
	return in
}

func (f *subscriberFixture) turn(method string, in actors.Input) {
	in.Seed = uint64(len(f.ids)) << 20
	e, err := f.run(method, nil, in)
	if missing := protocol.Unanswered(err); missing != nil {
		for _, q := range missing {
			f.event("asks %s for %s", q.Key, q.Method)
		}
	} else if err != nil {
		reply := actors.ToReply(err)
		text := strings.TrimPrefix(reply.GetMessage(), "Hear of toy/self: ")
		if pause := reply.GetRetryAfterMs(); pause > 0 {
			text = fmt.Sprintf("for %d ms: %s", pause, text)
		}
		f.event("%v %s", reply.GetCode(), strings.TrimSpace(text[:min(len(text), 60)]))
	}
	for _, s := range e.Sends {
		f.event("%s", f.describe(s, in))
	}
	for _, s := range e.Atomic {
		f.event("atomic %s", f.describe(s, in))
	}
	if f.level < 6 && len(e.Buckets) > 0 {
		f.event("writes")
	}
}

func (f *subscriberFixture) describe(s *messages.Send, in actors.Input) string {
	text := s.GetKey() + "." + s.GetMethod()
	switch s.GetMethod() {
	case protocol.TopicAcknowledge:
		if s.GetCorrelationId() != in.CorrelationID {
			f.t.Errorf("%q is acknowledged as %q", in.CorrelationID, s.GetCorrelationId())
		}
	case protocol.TopicPublish:
		m := &messages.TopicMessage{}
		f.must(proto.Unmarshal(s.GetPayload(), m))
		if m.GetPublished() == f.now.UnixNano() {
			text += " with its time"
		} else if m.GetPublished() != 0 {
			text += " with another time"
		}
	default:
		r := &messages.Relation{}
		f.must(proto.Unmarshal(s.GetPayload(), r))
		if r.GetId() != 0 && f.numbers[r.GetId()] == 0 {
			f.numbers[r.GetId()] = len(f.ids)
			f.ids = append(f.ids, r.GetId())
		}
		text += fmt.Sprint(" ", f.numbers[r.GetId()])
		if r.GetMethod() == listen.Name() {
			text += " for Listen"
		}
	}
	return text
}

func TestNameOfATopicIsLikeAKind(t *testing.T) {
	defer func() {
		if got := fmt.Sprint(recover()); !strings.Contains(got, "invalid name") {
			t.Errorf("got the panic %q, want one about the name", got)
		}
	}()
	actors.NewTopic[note]("news/sports")
}
