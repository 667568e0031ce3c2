package actorstest_test

import (
	"errors"
	"strconv"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// pad replies with as many bytes as the request says. It rejects 0, and fails for less.
var pad = actors.NewQuery[*pb.AddRequest, *wrapperspb.BytesValue]("toy", "Pad")

func onPad(_ actors.View[*pb.Counter], m *pb.AddRequest) (*wrapperspb.BytesValue, error) {
	switch {
	case m.GetDelta() == 0:
		return nil, actors.Reject("empty", "nothing to pad")
	case m.GetDelta() < 0:
		return nil, errors.New("out of order")
	}
	return wrapperspb.Bytes(make([]byte, m.GetDelta())), nil
}

func TestOnlyTheLastRunOfAnAskingTurnCommits(t *testing.T) {
	b := newBench(t)
	b.set("first", 7)
	b.set("7", 100)
	b.in("a", func(tx toyTx) {
		tx.State.Value++
		add.Send(tx, "witness", one(1))
		first := get.Ask(tx, "first", nil)
		own := get.Ask(tx, "a", nil)
		tx.State.Value += own.Get().GetValue() + get.Ask(tx, strconv.FormatInt(first.Get().GetValue(), 10), nil).Get().GetValue()
	})
	b.Settle()
	b.want("a", 101)
	b.want("witness", 1)
}

func TestRejectedAsk(t *testing.T) {
	b := newBench(t, actors.Read(pad, onPad))
	b.failsIn("a", "rejected (empty): its ask of toy.Pad was rejected", func(tx toyTx) { pad.Ask(tx, "b", one(0)).Get() })
	b.in("a", func(tx toyTx) {
		if actors.RejectionOf(pad.Ask(tx, "b", one(0)).Err()).GetCode() == "empty" {
			tx.State.Value++
		}
	})
	b.want("a", 1)
}

func TestImpossibleAsks(t *testing.T) {
	askAll := func(tx toyTx, n int, bytes int64) (last actors.Answer[*wrapperspb.BytesValue]) {
		for i := range n {
			last = pad.Ask(tx, strconv.Itoa(i), one(bytes))
		}
		return last
	}
	askInTurn := func(tx toyTx, n int) {
		for i := range n {
			get.Ask(tx, strconv.Itoa(i), nil).Get()
		}
	}
	b := newBench(t, actors.Read(pad, onPad))
	b.in("a", func(tx toyTx) { askAll(tx, actors.AsksMax, 1).Get() })
	b.in("a", func(tx toyTx) { askInTurn(tx, actors.AskWaitsMax) })

	b.failsIn("a", "more than 64 asks", func(tx toyTx) { askAll(tx, actors.AsksMax+1, 1).Get() })
	b.failsIn("a", "waited 16 times", func(tx toyTx) { askInTurn(tx, actors.AskWaitsMax+1) })
	b.failsIn("a", "ask for less", func(tx toyTx) { askAll(tx, 9, actors.AskBytesMax/8).Get() })
	b.failsIn("a", "out of order", func(tx toyTx) { _ = pad.Ask(tx, "b", one(-1)).Err() })
	b.failsIn("a", "key", func(tx toyTx) { get.Ask(tx, "", nil) })
	b.failsIn("a", "keep tx.Now out", func(tx toyTx) { pad.Ask(tx, "b", one(-tx.Now().UnixNano())).Get() })
	b.failsIn("a", "atomic send can't ask", func(tx toyTx) {
		if tx.Actor().Key == "a" {
			do.Send(tx, "b", nil, actors.Atomic())
		} else {
			get.Ask(tx, "c", nil)
		}
	})
}

func TestAsksAndRelationsNeedLevel5(t *testing.T) {
	b, _ := newWatchBench(t)
	b.Load(&messages.Entry{Turns: []*messages.Turn{{Kind: "toy", Key: "a"}}}, func() uint32 { return 4 })
	b.failsIn("a", "upgrade finalize", func(tx toyTx) { get.Ask(tx, "b", nil) })
	b.failsIn("a", "upgrade finalize", func(tx toyTx) { news.Subscribe(tx, add) })
	b.failsIn("a", "upgrade finalize", func(tx toyTx) { news.Publish(tx, one(1)) })
	b.failsIn("a", "upgrade finalize", func(tx toyTx) { tx.Watch(id("b"), noticed) })
}
