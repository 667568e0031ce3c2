package actors_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// want takes steps, and checks how often their output has a text.
func (p *peers) want(steps string, count int, text string) {
	p.t.Helper()
	if out := p.run("%s", steps); strings.Count(out, text) != count {
		p.t.Errorf("got %q %d times, want %d, in:\n%.2000s", text, strings.Count(out, text), count, out)
	}
}

// wantFailure checks that a handler of the room fails with a text.
func (p *peers) wantFailure(text string, job func(peerTx)) {
	p.t.Helper()
	if _, err := p.do("room", actors.Input{}, job); err == nil || !strings.Contains(err.Error(), text) {
		p.t.Errorf("got %v, want an error about %q", err, text)
	}
}

// store writes an entry of a bucket, without a turn.
func (p *peers) store(actor, bucket, key string, value proto.Message) {
	p.rowsOf(peerID(actor)).entries[[2]string{bucket, key}], _ = proto.Marshal(value)
}

func TestInvalidWatches(t *testing.T) {
	p := newPeers(t)
	for want, id := range map[string]actors.ActorID{
		"can't watch itself":       peerID("room"),
		"reserved for the cluster": peerID("lease/1"),
		"key":                      peerID(""),
		"a-z":                      {Kind: "Peer", Key: "b"},
		"no behavior of kind shed": {Kind: "shed", Key: "b"},
	} {
		p.wantFailure(want, func(tx peerTx) { tx.Watch(id, peerNoticed) })
	}
	for kind, want := range map[string]string{"shed": "only the actor's own commands", "peer": "has no handler"} {
		p.wantFailure(want, func(tx peerTx) { tx.Watch(peerID("b"), actors.NewCommand[*actors.Notice, peerText](kind, "Other")) })
	}
	if _, err := p.turn(peerID("b"), protocol.WatchMethod, actors.Input{Payload: []byte{0xff}}); actors.CodeOf(err) != actors.CodeInvalid {
		t.Errorf("a malformed request: got %v", err)
	}
	p.want("level 4; a: watch b", 1, "upgrade finalize")
}

// IDs are random, so one can be 0, like that of a missing entry.
func TestEndedWatchWithTheIDZero(t *testing.T) {
	p := newPeers(t)
	p.want("send a b (watch) {method:'Noticed'}; deliver", 0, "handler")
	p.want("send b a (probe_watch)", 1, "to b: (unwatch)")
}

func TestLimitsOfRelations(t *testing.T) {
	p := newPeers(t)
	p.run("star: set x")
	p.store("star", protocol.CountsBucket, protocol.CountsKey,
		&messages.RelationCounts{Own: actors.RelationsMax - 1, Watchers: actors.WatchersMax - 1})
	p.want("a: watch star; a: watch star; deliver", 2, "+ ~watchers")
	p.want("b: watch star; deliver star", 1, "incident watches_refused\n  to b: Noticed {CHANGE_REFUSED cause:it already has 1000 ")
	p.want("deliver", 1, "- ~watched")
	// The cause of an outdated refusal is not that of a later Gone.
	p.want("b: watch star; deliver star; b: watch star; deliver", 0, "outdated_cause")
	p.want("fail star; b: watch star; deliver star", 0, "to b: Noticed {CHANGE_FAILING")

	p.want("star: watch a; star: watch a", 2, "+ ~watched")
	p.want("star: subscribe news", 1, "more than 10000 topics and watches")
}

func TestChangesOfRelationsAndMembersCountAsEffects(t *testing.T) {
	p := newPeers(t)
	p.run("join ann@1.1; room: watch b")
	p.deploy(time.Second, actors.MaxEffects(1024))
	nearlyFull := fmt.Sprintf("room: note a%s, note b%[1]s, note c%[1]s, note d%[1]s", strings.Repeat("k", 217))
	p.want(nearlyFull, 0, "MaxEffects")
	for _, action := range []string{"watch c", "unwatch b", "promote ann", "dismiss ann", "shout hello"} {
		p.want(nearlyFull+", "+action, 1, "MaxEffects")
	}
}

func TestRelationsAndMembersNeedARunningTurn(t *testing.T) {
	var kept peerTx
	var answer actors.Answer[peerText]
	newAskingPeers(t).do("a", actors.Input{}, func(tx peerTx) {
		kept = tx
		answer = peerGet.Ask(tx, "b", nil)
	})
	for name, use := range map[string]func(){
		"Watch":     func() { kept.Watch(peerID("b"), peerNoticed) },
		"Unwatch":   func() { kept.Unwatch(peerID("b")) },
		"Member":    func() { kept.Member() },
		"SetRights": func() { kept.SetRights("ann", nil) },
		"Dismiss":   func() { kept.Dismiss("ann") },
		"Ask":       func() { answer.Err() },
	} {
		wantPanic(t, name, name, use)
	}
}

func TestActorWithOnlyATaskCanBeWatched(t *testing.T) {
	p := newPeers(t)
	task := actors.NewTask[peerText, peerText]("peer", "Work")
	p.deploy(0, actors.Do(task, func(context.Context, peerText) (peerText, error) { return nil, errors.ErrUnsupported }))
	p.host.Request.HasTasks = true
	p.want("a: watch b; deliver; delete b", 1, "cause:deleted")

	// The host does not know a task yet that the same batch has started.
	p.host = nil
	p.want("a: watch c; deliver c", 1, "cause:not found")
	p.job = func(tx peerTx) { task.Go(tx, nil, peerDo) }
	_, err := p.activation(peerID("d")).Command(actors.Input{Method: p.method("peer", "Do")})
	p.check(err)
	p.want("a: watch d; deliver d", 1, "+ ~watchers")
}

// A sample has only the entries that its turn has read.
func TestHostOfASampleSuppressesNotices(t *testing.T) {
	for host, want := range map[*library.Host][2]int{nil: {1, 1}, {IgnoresWatchers: true}: {0, 1}, {KeepsRelations: true}: {1, 0}} {
		p := newPeers(t)
		p.run("b: set x; a: watch b; deliver")
		p.host = host
		p.want("b: set failing-parked, note x", want[0], "CHANGE_FAILING")
		p.want("b: delete", want[1], "CHANGE_GONE")
	}
}

func TestUnreadableRelationPreventsADeletion(t *testing.T) {
	p := newPeers(t)
	p.run("a: watch b")
	p.rowsOf(peerID("a")).entries[[2]string{protocol.WatchedBucket, "peer/b"}] = []byte{0xff}
	if err := p.activation(peerID("a")).Deletable(); err == nil {
		t.Error("the actor is deletable")
	}
}

func TestPanicInAMethodOfTheRuntimeReachesTheHost(t *testing.T) {
	p := newPeers(t)
	p.behaviors["peer"].Hints().Failure = func(proto.Message) string { panic("broken library") }
	wantPanic(t, "a verdict", "broken library", func() { p.run("fail a") })
}

func TestMessagesNeedTheirSubscription(t *testing.T) {
	p := newPeers(t)
	p.store("a", protocol.TopicsBucket, "news", &messages.Relation{Id: 5})
	message := func(from string, relation uint64) actors.Input {
		h := protocol.TopicHeader{Relation: relation, Batch: 1, Number: 1}
		return actors.Input{From: peerID(from), CorrelationID: h.Encode()}
	}
	p.do("a", message("topic/news", 4), func(peerTx) { t.Error("the message of an earlier subscription ran") })

	// The master replaces the command of such a message, but can't see a subscription whose transaction is undecided.
	for _, c := range []struct {
		in   actors.Input
		want actors.Code
	}{{message("topic/news", 5), actors.CodeOverloaded}, {message("topic/news", 4), actors.CodeOK}, {message("news", 5), actors.CodeOK}} {
		if _, err := p.turn(peerID("a"), protocol.DroppedMethod, c.in); actors.CodeOf(err) != c.want {
			t.Errorf("%q from %s: got %v, want %v", c.in.CorrelationID, c.in.From, err, c.want)
		}
	}
	_, err := p.turn(peerID("a"), protocol.DroppedMethod, message("topic/news", 5))
	if got := actors.ToReply(err); got.GetRetryAfterMs() != 50 || !strings.Contains(got.GetMessage(), "has just begun") {
		t.Errorf("got {%v}, want a pause and its reason", got)
	}
}

func TestRepairListsRelationsInPages(t *testing.T) {
	p := newPeers(t)
	p.run("a: watch b, watch c; d: watch a; deliver a")
	for i := range 999 {
		p.store("a", protocol.TopicsBucket, fmt.Sprint("t", i), &messages.Relation{Method: "Do"})
	}
	result := &messages.PutResult{}
	for _, want := range []string{
		"1000 up to {bucket:~watched key:peer/b method:Noticed}, partial: true",
		"1 up to {bucket:~watched key:peer/c method:Noticed}, partial: false",
	} {
		step := fmt.Sprintf("list_relations:true after:%q", result.GetPosition())
		e, err := p.call(peerID("a"), messages.MethodCompare, step, actors.Input{})
		p.check(errors.Join(err, proto.Unmarshal(e.Reply, result)))
		list := result.GetRelations()
		if got := fmt.Sprintf("%d up to %s, partial: %t", len(list), brief(list[len(list)-1]), result.GetPartial()); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestRepairGivesARelationBack(t *testing.T) {
	p := newPeers(t)
	relate := func(bucket, key, method string) string {
		return fmt.Sprintf(`call a %s {repair:"r1" relate{bucket:%q key:%q method:%q}}`, messages.MethodPut, bucket, key, method)
	}
	p.want(relate("~topics", "news", "Do"), 1, "does not exist")
	p.run("a: set x")
	p.want(relate("~topics", "news", "Do"), 1, "atomic topic/news: Subscribe {id:136 method:Do}\n  reply {repair:r1 of_relations}")
	p.want(relate("~watched", "peer/b", "Noticed"), 1, "to b: (watch) {id:138 method:Noticed}")
	p.want(relate("~watchers", "peer/b", "Noticed"), 1, "has no subscriptions or watches")
	p.want(relate("~watched", "peer/b", protocol.UnwatchMethod), 1, "not a method's name")
	p.want("call a "+messages.MethodPut+" {list_relations:true}", 1, "only a comparison")
	p.want("call a "+messages.MethodCompare+" {relate{}}", 1, "only a put")
	_, err := p.call(peerID("a"), messages.MethodPut, "relate{}", actors.Input{Atomic: &messages.AtomicSend{}})
	if actors.CodeOf(err) != actors.CodeInvalid {
		t.Errorf("in a transaction: got %v", err)
	}
}

func TestTurnsReachEveryRelationOfTheirActor(t *testing.T) {
	reconcile := "call room " + protocol.ReconcileMethod
	for step, sends := range map[string][]string{
		reconcile:      {protocol.TopicSubscribe, protocol.RewatchMethod, protocol.ProbeWatchMethod, protocol.LeaseHold},
		"fail room":    {"Noticed"},
		"room: delete": {protocol.TopicUnsubscribe, protocol.UnwatchMethod, "Noticed", protocol.LeaseRelease},
	} {
		for _, method := range sends {
			p := newPeers(t)
			p.run("a: watch room; b: watch room; room: watch a, watch b, subscribe news, subscribe sports; deliver")
			p.run("join ann@1.1; join bob@2.1")
			p.want(step, 2, ": "+method)
		}
	}
}

func TestActorWithAsManyWatchesAsWatchersEndsBoth(t *testing.T) {
	p := newPeers(t)
	p.run("a: watch b; b: watch a; deliver")
	p.want("a: delete", 3, "to b: ")
}

func TestMethodsOfRelationsAreInternal(t *testing.T) {
	m := newPeers(t).method("peer", protocol.WatchMethod)
	if !m.Internal || m.Kind != "peer" || m.Name != protocol.WatchMethod || m.Reply == nil {
		t.Errorf("got %+v", m)
	}
}

func TestWithdrawnSubscriptionLeavesTheLaterOnes(t *testing.T) {
	e, err := newPeers(t).do("a", actors.Input{}, func(tx peerTx) {
		news := actors.NewTopic[peerText]("news")
		news.Subscribe(tx, peerDo)
		news.For("sports").Subscribe(tx, peerDo)
		news.Unsubscribe(tx)
	})
	if len(e.Atomic) != 1 || e.Atomic[0].GetKey() != "news/sports" {
		t.Errorf("got the atomic sends %v, and %v", e.Atomic, err)
	}
}

func TestMessageCountsAsAnEffectWithTheNameOfItsTopic(t *testing.T) {
	p := newPeers(t)
	p.deploy(0, actors.MaxEffects(1024))
	p.wantFailure("MaxEffects", func(tx peerTx) {
		actors.NewTopic[peerText]("news").For(strings.Repeat("k", 200)).Publish(tx, wrapperspb.String(strings.Repeat("x", 830)))
	})
}
