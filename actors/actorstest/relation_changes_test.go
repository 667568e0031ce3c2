package actorstest_test

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

func TestOldGoneSparesARestartedChild(t *testing.T) {
	b, wantNotices := newWatchBench(t)
	b.set("child", 1)
	b.watch("a", "child")
	b.in("a", func(tx toyTx) {
		vanish.Send(tx, "child", nil)
		add.Send(tx, "child", one(1))
		tx.Watch(id("child"), noticed)
	})
	wantNotices("")

	b.in("child", func(tx toyTx) { tx.Erase() })
	b.watch("a", "child")
	wantNotices("child CHANGE_GONE erased")
}

func TestChildWithOnlyATaskIsNotGone(t *testing.T) {
	b, wantNotices := newWatchBench(t)
	b.in("child", func(tx toyTx) { ask.Go(tx, one(1), add) })
	b.watch("a", "child")
	wantNotices("")
	b.in("child", func(tx toyTx) { tx.Delete() })
	wantNotices("child CHANGE_GONE deleted")
}

func TestMessageGoesToTheCurrentCommand(t *testing.T) {
	b := newTopicBench(t, "renamed", "left", "deleted")
	b.in("failing", func(tx toyTx) { news.Subscribe(tx, fail) })
	b.Deploy(b.toy.behavior())
	b.publish("p", 1, 2)
	b.deliverAll(protocol.TopicPublish)
	b.in("renamed", func(tx toyTx) { news.Subscribe(tx, add) })
	b.in("failing", func(tx toyTx) { news.Subscribe(tx, add) })
	b.in("left", func(tx toyTx) { news.Unsubscribe(tx) })
	b.in("deleted", func(tx toyTx) { tx.Delete() })
	for d, ok := b.Deliver(); ok; d, ok = b.Deliver() {
		if d.Err != nil && d.To.Key != "failing" {
			t.Errorf("%s: %v", d.Send, d.Err)
		}
	}
	b.want("renamed", 3)
	b.want("failing", 3)
	b.want("left", 0)
}

func TestNoticeGoesToTheCurrentCommand(t *testing.T) {
	b, _ := newWatchBench(t)
	b.set("child", 1)
	b.watch("a", "child")
	b.watch("left", "child")
	renamed := actors.NewInternalCommand[*actors.Notice, *pb.Count]("toy", "Renamed")
	b.Deploy(b.toy.behavior(actors.On(renamed, func(tx toyTx, _ *actors.Notice) (*pb.Count, error) {
		tx.State.Value++
		return nil, nil
	})))
	b.in("child", func(tx toyTx) { tx.Delete() })
	b.in("a", func(tx toyTx) { tx.Watch(id("child"), renamed) })
	b.in("left", func(tx toyTx) { tx.Unwatch(id("child")) })
	for d, ok := b.Deliver(); ok; d, ok = b.Deliver() {
		if d.Err != nil {
			t.Errorf("%s: %v", d.Send, d.Err)
		}
	}
	b.want("a", 1)
	b.want("left", 0)
}

// toyPresence returns the options for members whose departure has a name, and adds to the value.
func toyPresence(departure string, delta int64) []actors.Option {
	join := actors.NewCommand[*pb.GetRequest, *actors.Rights]("toy", "Join")
	leave := actors.NewCommand[*actors.Departure, *pb.Count]("toy", departure)
	return []actors.Option{
		actors.Presence(join, leave, time.Second),
		actors.On(join, func(toyTx, *pb.GetRequest) (*actors.Rights, error) { return nil, nil }),
		actors.On(leave, func(tx toyTx, _ *actors.Departure) (*pb.Count, error) {
			tx.State.Value += delta
			return nil, nil
		}),
	}
}

func (b *bench) joinRoom() *actorstest.Member {
	m, err := b.Join(id("room"), actors.Caller{}, nil)
	if err != nil {
		b.t.Fatal(err)
	}
	return m
}

func TestDepartureGoesToTheCurrentCommand(t *testing.T) {
	b := newBench(t, toyPresence("Leave", 1)...)
	m := b.joinRoom()
	b.in("room", func(tx toyTx) { tx.Dismiss(m.ID()) })
	b.Deploy(b.toy.behavior(toyPresence("Exit", 2)...))
	b.Settle()
	b.want("room", 2)
}

func TestOnlyARoomWithDataOutlastsItsMembers(t *testing.T) {
	for data, store := range map[string]func(toyTx){
		"nothing":      func(toyTx) {},
		"state":        func(tx toyTx) { tx.State.Value = 1 },
		"bucket":       func(tx toyTx) { rows.Put(tx, "a", &pb.Count{}) },
		"timer":        func(tx toyTx) { add.Schedule(tx, one(1), actors.In(time.Hour)) },
		"subscription": func(tx toyTx) { news.Subscribe(tx, add) },
	} {
		b := newBench(t, toyPresence("Leave", 0)...)
		first := b.joinRoom()
		last := b.joinRoom()
		b.set("room", 1)
		b.set("room", 0)
		b.in("room", store)
		for _, m := range []*actorstest.Member{first, last} {
			m.Leave()
			n, err := b.CountActors(t.Context(), "toy", "")
			if stays := m == first || data != "nothing"; err != nil || (n == 1) != stays {
				t.Errorf("with %s, %d rooms are listed after %s has left: %v", data, n, m.ID(), err)
			}
		}
	}
}
