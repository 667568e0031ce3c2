package actorstest_test

import (
	"strconv"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

var (
	news = actors.NewTopic[*pb.AddRequest]("news")
	// hear appends a digit to the value. It rejects the digit that is the actor's key.
	hear = actors.NewCommand[*pb.AddRequest, *pb.Count]("toy", "Hear")
)

func newTopicBench(t *testing.T, subscribers ...string) *bench {
	b := newBench(t, actors.On(hear, func(tx toyTx, m *pb.AddRequest) (*pb.Count, error) {
		if strconv.FormatInt(m.GetDelta(), 10) == tx.Actor().Key {
			return nil, actors.Reject("own", "not my own digit")
		}
		tx.State.Value = 10*tx.State.GetValue() + m.GetDelta()
		return nil, nil
	}))
	for _, key := range subscribers {
		b.subscribe(key)
	}
	return b
}

func (b *bench) subscribe(key string) { b.in(key, func(tx toyTx) { news.Subscribe(tx, hear) }) }

func (b *bench) publish(key string, digits ...int64) {
	b.in(key, func(tx toyTx) {
		for _, digit := range digits {
			news.Publish(tx, one(digit))
		}
	})
}

// deliverAll delivers sends while the oldest one has a method.
func (b *bench) deliverAll(method string) {
	for len(b.Sent()) > 0 && b.Sent()[0].Method == method {
		b.Deliver()
	}
}

func TestSubscribersGetMessagesOnceInOrder(t *testing.T) {
	b := newTopicBench(t, "twice", "twice", "3")
	b.publish("p", 1, 2, 3, 4, 5)
	b.Settle()
	b.subscribe("late")
	b.publish("p", 6)
	b.Settle()
	b.want("twice", 123456)
	b.want("3", 12456)
	b.want("late", 6)
}

func TestNoMessageRunsAfterItsSubscription(t *testing.T) {
	b := newTopicBench(t, "left", "deleted")
	b.publish("p", 1, 2)
	b.deliverAll(protocol.TopicPublish)
	b.in("left", func(tx toyTx) { news.Unsubscribe(tx) })
	b.in("deleted", func(tx toyTx) { tx.Delete() })
	b.Settle()
	b.want("left", 0)
	b.want("deleted", 0)
	if n, err := b.CountActors(t.Context(), protocol.TopicKind, ""); n != 0 || err != nil {
		t.Errorf("%d topics remain: %v", n, err)
	}
}

func TestTopicWithSeveralPagesOfSubscribers(t *testing.T) {
	var keys []string
	for i := range 1100 {
		keys = append(keys, "s"+strconv.Itoa(i))
	}
	b := newTopicBench(t, keys...)
	b.publish("p", 1, 2)
	b.Settle()
	for _, key := range keys {
		b.want(key, 12)
	}
}

// Keys with one tag start at the same block of subscribers, and fill it. The first ones leave, which empties that block.
func TestSubscribersOverflowTheirBlock(t *testing.T) {
	var keys []string
	for i := range 80 {
		keys = append(keys, "{guild}"+strconv.Itoa(i))
	}
	b := newTopicBench(t, keys...)
	b.publish("p", 1)
	b.Settle()
	leaving, staying := keys[:40], keys[40:]
	for _, key := range leaving {
		b.in(key, func(tx toyTx) { news.Unsubscribe(tx) })
	}
	b.Settle()
	b.subscribe(staying[0])
	b.publish("p", 2, 3)
	b.Settle()
	for _, key := range leaving {
		b.want(key, 1)
	}
	for _, key := range staying {
		b.want(key, 123)
	}
}

func TestFullTopicPushesBack(t *testing.T) {
	b := newTopicBench(t, "a")
	for range 4 {
		b.publish("p", make([]int64, actors.TopicLagMax/4)...)
	}
	b.deliverAll(protocol.TopicPublish)
	b.failsIn("p", "the topic news is full", func(tx toyTx) { news.Publish(tx, one(1)) })
	b.Settle()
	b.publish("p", 2)
	b.Settle()
	b.want("a", 2)
}

func TestTopicContinuesAfterALostAcknowledgment(t *testing.T) {
	b := newTopicBench(t, "a")
	b.publish("p", 1, 2)
	b.deliverAll(protocol.TopicPublish)
	b.deliverAll(hear.Name())
	b.Accept(b.Sent()[0])
	b.Settle()
	b.want("a", 1)

	// A World omits the timer that starts this on a cluster.
	probe := &messages.Turn{Kind: "toy", Key: "p", Sends: []*messages.Send{{Kind: protocol.TopicKind, Key: "news", Method: "Probe"}}}
	b.Load(&messages.Entry{Time: b.Now().Add(time.Minute).UnixNano(), Turns: []*messages.Turn{probe}}, nil)
	b.Settle()
	b.want("a", 12)
}

func TestLimitsOfTopics(t *testing.T) {
	b := newTopicBench(t)
	b.failsIn("a", "the limit is 65536", func(tx toyTx) {
		actors.NewTopic[*wrapperspb.BytesValue]("large").Publish(tx, wrapperspb.Bytes(make([]byte, actors.TopicMessageBytesMax)))
	})
	b.failsIn("a", "more than 15 subscriptions", func(tx toyTx) {
		for i := range actors.TransactionActorsMax {
			news.For(strconv.Itoa(i)).Subscribe(tx, hear)
		}
	})
	b.failsIn("a", "valid key", func(tx toyTx) { news.For("\n").Subscribe(tx, hear) })
	b.failsIn("a", "own commands", func(tx toyTx) { news.Subscribe(tx, actors.NewCommand[*pb.AddRequest, *pb.Count]("other", "Add")) })
	b.failsIn("a", "cannot publish", func(tx toyTx) {
		news.Publish(tx, one(1))
		tx.Erase()
	})
}

func TestMemberLeavesAlthoughItsTopicIsFull(t *testing.T) {
	enter := actors.NewCommand[*pb.AddRequest, *actors.Rights]("toy", "Enter")
	exit := actors.NewCommand[*actors.Departure, *pb.Count]("toy", "Exit")
	for name, leave := range map[string]func(*bench, *actorstest.Member){
		"closed":    func(_ *bench, m *actorstest.Member) { m.Leave() },
		"timed out": func(b *bench, m *actorstest.Member) { m.Drop(); b.Advance(time.Minute) },
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, actors.Presence(enter, exit, time.Second),
				actors.On(enter, func(toyTx, *pb.AddRequest) (*actors.Rights, error) { return nil, nil }),
				actors.On(exit, func(tx toyTx, _ *actors.Departure) (*pb.Count, error) {
					tx.State.Value++
					news.Publish(tx, one(7))
					return nil, nil
				}),
				actors.On(hear, func(tx toyTx, m *pb.AddRequest) (*pb.Count, error) {
					tx.State.Value += m.GetDelta()
					return nil, nil
				}))
			b.subscribe("a")
			member, err := b.Join(id("room"), actors.Caller{Name: "ann"}, nil)
			if err != nil {
				t.Fatal(err)
			}
			b.Settle()
			for range 4 {
				b.publish("p", make([]int64, actors.TopicLagMax/4)...)
			}
			b.deliverAll(protocol.TopicPublish)
			b.failsIn("p", "the topic news is full", func(tx toyTx) { news.Publish(tx, one(1)) })
			leave(b, member)
			b.want("room", 1)
			b.Settle()
			b.want("a", 7)
		})
	}
}
