package actors_test

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

var (
	peerGet   = actors.NewQuery[peerText, peerText]("peer", "Get")
	onPeerGet = actors.Read(peerGet, func(v actors.View[peerText], _ peerText) (peerText, error) { return v.State, nil })
)

func newAskingPeers(t *testing.T) *peers {
	p := newPeers(t)
	p.deploy(0, onPeerGet)
	return p
}

// answerOfB is what a turn has after it has waited for askB.
func answerOfB(reply *messages.Reply) protocol.Answers {
	return protocol.Answers{Waits: 1, Asks: []*protocol.Ask{{Kind: "peer", Key: "b", Method: "Get", Reply: reply}}}
}

func askB(tx peerTx) { peerGet.Ask(tx, "b", nil).Get() }

func TestTurnWaitsForEachMissingAnswerOnce(t *testing.T) {
	for _, c := range []struct {
		keys      string
		waits     int
		contended bool
	}{
		{"b c d c", 2, false},
		{"c d", 1, false},
		{"c d", 2, true}, // it no longer asks b
		{"c d", actors.AskWaitsMax - 1, true},
	} {
		ok := &messages.Reply{Code: actors.CodeOK}
		answers := answerOfB(ok).With([]*protocol.Ask{{Kind: protocol.TopicKind, Reply: ok}})
		answers.Waits = c.waits
		_, err := newAskingPeers(t).do("a", actors.Input{Answers: answers}, func(tx peerTx) {
			var last actors.Answer[peerText]
			for key := range strings.FieldsSeq(c.keys) {
				last = peerGet.Ask(tx, key, nil)
			}
			last.Get()
		})
		missing := ""
		for _, q := range protocol.Unanswered(err) {
			missing += q.Key
		}
		if missing != "cd" || protocol.ContendedAsks(err) != c.contended {
			t.Errorf("%+v: the turn waits for %q, contended: %t", c, missing, protocol.ContendedAsks(err))
		}
	}
}

func TestOnlyAnAskWithoutAnAnswerInvitesARetry(t *testing.T) {
	for reply, want := range map[*messages.Reply]actors.Error{
		{Code: actors.CodeFailed}:                        {Code: actors.CodeFailed},
		{Code: actors.CodeInvalid}:                       {Code: actors.CodeFailed},
		{Code: actors.CodeNotFound}:                      {Code: actors.CodeFailed},
		{Code: actors.CodeOK, Payload: []byte{0xff}}:     {Code: actors.CodeFailed},
		{Code: actors.CodeUnavailable}:                   {Code: actors.CodeOverloaded, RetryAfter: 50 * time.Millisecond},
		{Code: actors.CodeOverloaded, RetryAfterMs: 700}: {Code: actors.CodeOverloaded, RetryAfter: 700 * time.Millisecond},
	} {
		_, err := newAskingPeers(t).do("a", actors.Input{Answers: answerOfB(reply)}, askB)
		if got, ok := errors.AsType[*actors.Error](err); !ok || got.Code != want.Code || got.RetryAfter != want.RetryAfter {
			t.Errorf("{%v}: got %#v, want %v after %v", reply, err, want.Code, want.RetryAfter)
		}
	}
}

func TestRejectedAskIsAnIncidentUnlessSomebodyLearnsOfIt(t *testing.T) {
	for name, c := range map[string]struct {
		in                actors.Input
		handled, incident bool
	}{
		"call":                 {},
		"task's result":        {in: actors.Input{Task: &actors.TaskInfo{}}, incident: true},
		"timer":                {in: actors.Input{Fired: &messages.Fired{Name: "t", Due: 1}}, incident: true},
		"send":                 {in: actors.Input{From: peerID("c")}, incident: true},
		"send with IfRejected": {in: actors.Input{From: peerID("c")}, handled: true},
		"message":              {in: actors.Input{From: peerID("topic/news")}, handled: true, incident: true},
	} {
		p := newAskingPeers(t)
		p.rowsOf(peerID("a")).Timers = []*messages.TimerChange{{Name: "t", Timer: &messages.Timer{Due: 1}}}
		p.host.Request.SenderHandlesRejection = c.handled
		c.in.Answers = answerOfB(&messages.Reply{Code: actors.CodeRejected, Rejection: &messages.Rejection{Code: "no", Message: "secret"}})
		e, _ := p.do("a", c.in, askB)
		if got := brief(e.Rejection); got != "{code:no message:its ask of peer.Get was rejected}" {
			t.Errorf("%s: got %s", name, got)
		}
		if got := strings.Contains(p.out.String(), "incident asks_rejected"); got != c.incident {
			t.Errorf("%s: incident = %t", name, got)
		}
	}
}

func TestRequestsAndAnswersShareTheLimitOfAsks(t *testing.T) {
	const requestBytes = 3
	for excess := range 2 {
		answers := answerOfB(&messages.Reply{Code: actors.CodeOK, Payload: make([]byte, actors.AskBytesMax-requestBytes+excess)})
		_, err := newAskingPeers(t).do("a", actors.Input{Answers: answers}, func(tx peerTx) {
			peerGet.Ask(tx, "b", nil)
			peerGet.Ask(tx, "c", wrapperspb.String("x"))
		})
		if strings.Contains(fmt.Sprint(err), "more than 4194304 bytes; ask for less") != (excess > 0) {
			t.Errorf("%d bytes above the limit: got %v", excess, err)
		}
	}
}

func TestInvalidAsks(t *testing.T) {
	p := newAskingPeers(t)
	p.wantFailure("does not encode", func(tx peerTx) { peerGet.Ask(tx, "b", wrapperspb.String("\xff")) })
	p.wantFailure("is a command", func(tx peerTx) { actors.NewQuery[peerText, peerText]("peer", "Do").Ask(tx, "b", nil) })
}

func TestOnlyDifferentAsksCountTowardTheirLimit(t *testing.T) {
	for count, want := range map[int]string{actors.AsksMax: "<nil>", actors.AsksMax + 1: "more than 64 asks"} {
		_, err := newAskingPeers(t).do("a", actors.Input{}, func(tx peerTx) {
			for i := range 2 * count {
				peerGet.Ask(tx, strconv.Itoa(i%count), nil)
			}
		})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%d asks: got %v, want %s", count, err, want)
		}
	}
}

func TestErrorOfAnAskNamesItsQuery(t *testing.T) {
	for want, answers := range map[string]protocol.Answers{
		"ask of peer.Get: broken":           answerOfB(&messages.Reply{Code: actors.CodeFailed, Message: "broken"}),
		"ask of peer.Get got no answer":     answerOfB(&messages.Reply{Code: actors.CodeUnavailable}),
		"ask of peer.Get: the reply is not": answerOfB(&messages.Reply{Code: actors.CodeOK, Payload: []byte{0xff}}),

		"ask of peer.Get: the turn has already waited 16 times": {Waits: actors.AskWaitsMax},
	} {
		if _, err := newAskingPeers(t).do("a", actors.Input{Answers: answers}, askB); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// A host that gets no answers passes this error on.
func TestTurnThatLacksAnAnswerIsUnavailable(t *testing.T) {
	_, err := newAskingPeers(t).do("a", actors.Input{}, askB)
	if got, ok := errors.AsType[*actors.Error](err); !ok || got.Code != actors.CodeUnavailable || got.Message == "" {
		t.Errorf("got %#v", err)
	}
}

func TestPublisherNeedsRoomInEachTopic(t *testing.T) {
	var in actors.Input
	for _, code := range []actors.Code{actors.CodeOK, actors.CodeRejected} {
		room := &protocol.Ask{Kind: protocol.TopicKind, Method: protocol.TopicRoom, Reply: &messages.Reply{Code: code}}
		in.Answers.Asks = append(in.Answers.Asks, room)
	}
	_, err := newPeers(t).do("a", in, func(tx peerTx) { actors.NewTopic[peerText]("news").Publish(tx, nil) })
	if actors.CodeOf(err) != actors.CodeOverloaded {
		t.Errorf("got %v", err)
	}
}
