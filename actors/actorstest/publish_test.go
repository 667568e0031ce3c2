package actorstest_test

import (
	"strconv"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

func TestLimitsOfAsksDoNotApplyToPublishing(t *testing.T) {
	b := newTopicBench(t, "a")
	b.in("p", func(tx toyTx) {
		for i := range actors.AskWaitsMax {
			get.Ask(tx, strconv.Itoa(i), nil).Get()
		}
		for i := range actors.SendsMax - 1 {
			news.For(strconv.FormatInt(tx.Now().UnixNano()+int64(i), 10)).Publish(tx, one(1))
		}
		news.Publish(tx, one(7))
	})
	b.Settle()
	b.want("a", 7)
}

func TestLastOfManyTopicsPushesBack(t *testing.T) {
	b := newTopicBench(t, "a")
	for range 4 {
		b.publish("p", make([]int64, actors.TopicLagMax/4)...)
	}
	b.deliverAll(protocol.TopicPublish)
	b.failsIn("p", "the topic news is full", func(tx toyTx) {
		for i := range 2 * actors.AsksMax {
			news.For(strconv.Itoa(i)).Publish(tx, one(1))
		}
		get.Ask(tx, "a", nil).Get()
		news.Publish(tx, one(1))
	})
}
