package actorstest_test

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

var newsActor = actors.ActorID{Kind: protocol.TopicKind, Key: "news"}

// reconcile runs twice, as after a failover.
func (b *bench) reconcile(key string) {
	for range 2 {
		b.Inject(actorstest.Send{To: id(key), Method: protocol.ReconcileMethod})
		b.Inject(actorstest.Send{To: newsActor, Method: protocol.TopicReconcile})
	}
	b.Settle()
}

func TestTopicThatWentBackRepeatsNothing(t *testing.T) {
	b := newTopicBench(t, "a")
	b.publish("p", 1, 2, 3)
	b.deliverAll(protocol.TopicPublish)
	goBack := b.Snapshot(newsActor)
	b.Settle()
	b.publish("p", 4)
	unconfirmed := *b.Sent()[0]
	b.publish("p", 5)
	b.Settle()

	b.Advance(5 * time.Second)
	goBack()
	b.publish("q", 6)
	b.Inject(unconfirmed)
	b.reconcile("a")
	b.publish("q", 7)
	b.Settle()
	b.want("a", 1234567)
}

func TestLostTopicGetsItsSubscriberBack(t *testing.T) {
	for name, shift := range map[string]time.Duration{"later": 5 * time.Second, "after a reset of the time": -24 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			b := newTopicBench(t)
			lose := b.Snapshot(newsActor)
			b.subscribe("a")
			b.publish("p", 1, 2)
			b.Settle()
			lose()
			b.Load(&messages.Entry{Time: b.Now().Add(shift).UnixNano()}, nil)
			b.reconcile("a")
			b.publish("p", 3)
			b.Settle()
			b.want("a", 123)
		})
	}
}

func TestWatcherGetsTheNoticesThatItLost(t *testing.T) {
	b, wantNotices := newWatchBench(t)
	b.set("child", 1)
	b.watch("a", "child")
	loseNotice := func(notice string, cause func()) {
		goBack := b.Snapshot(id("a"))
		cause()
		wantNotices(notice)
		b.reconcile("a")
		wantNotices("")
		goBack()
		b.reconcile("a")
		wantNotices(notice)
	}
	loseNotice("child CHANGE_FAILING [^[]*", func() {
		for range protocol.FailingAfter {
			_, _ = boom.Call(t.Context(), b, "child", one(1))
		}
	})
	loseNotice("child CHANGE_RECOVERED ", func() { b.Advance(time.Minute) })
	loseNotice("child CHANGE_GONE (deleted|not found)", func() { b.in("child", func(tx toyTx) { tx.Delete() }) })
}
