package client

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

func TestStaleListGoesBackForNoPartition(t *testing.T) {
	w := newFakeCluster(t, 1)
	w.nodes[0].on(func(c *messages.Call) *messages.Reply {
		index := max(c.GetMinIndex(), 5)
		payload, _ := proto.Marshal(&messages.ActorList{Count: index, Merged: &messages.MergedPartitions{Others: fakePartitions - 1}})
		return &messages.Reply{Code: actors.CodeOK, Payload: payload, Index: index}
	})
	c := w.dial()
	c.sawIndex(3, 9, 0)
	page, err := c.ListActors(t.Context(), actors.ListQuery{Kind: "counter", CountOnly: true, MaxLag: time.Second})
	if seen := (*c.seen.Load())[fakePartitions].Load(); err != nil || page.Total != 9 || seen != 9 {
		t.Errorf("got %v, %v; the last partition was seen at %d", page, err, seen)
	}
}
