package replica

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// A program of level 3 would maintain only the entry of a list's first element.
func TestIndexOnAListWaitsForLevel4(t *testing.T) {
	type tags = *fieldmaskpb.FieldMask
	g := newGroup(t, 1, 1, Limits{})
	g.change(func(*messages.Assignment) { g.table.Level = ring.Level3 })
	g.kill("A")
	g.start("A")
	g.nodes["A"].host.node.Cfg.Behaviors["post"] = actors.Define("post", actors.Index("paths"),
		actors.On(actors.NewCommand[tags, tags]("post", "Tag"), func(tx *actors.Tx[tags], m tags) (tags, error) {
			tx.State = m
			return m, nil
		}))
	tag := func(key string, list ...string) {
		payload, _ := proto.Marshal(&fieldmaskpb.FieldMask{Paths: list})
		c := &messages.Call{Kind: "post", Key: key, Method: "Tag", Payload: payload, Partition: groupPartition}
		if reply := g.do(c); reply.GetCode() != messages.Code_CODE_OK {
			t.Fatal(reply)
		}
	}
	find := func(element string) (status *messages.IndexStatus, keys string) {
		ask, found := &messages.FindActors{Kind: "post", Where: "paths = " + element}, &messages.FoundActors{}
		reply := g.do(&messages.Call{Question: &messages.Question{Question: &messages.Question_Find{Find: ask}}, Partition: groupPartition})
		if err := proto.Unmarshal(reply.GetPayload(), found); err != nil || reply.GetCode() != messages.Code_CODE_OK {
			t.Fatal(reply, err)
		}
		var list []string
		for _, f := range found.GetActors() {
			list = append(list, f.GetActor().GetKey())
		}
		return found.GetIndex(), strings.Join(list, " ")
	}
	tag("1", "a", "b")
	tag("2", "b", "c")
	g.ticks(20)
	if status, _ := find("a"); status.GetReady() || !status.GetAwaitsUpgrade() {
		t.Errorf("at level 3, the index is %v", status)
	}

	g.change(func(*messages.Assignment) { g.table.Level = ring.Level4 })
	g.until("the index is ready", func() bool {
		status, _ := find("a")
		return status.GetReady()
	})
	tag("2", "b", "d", "d")
	tag("3", "d", "a")
	for element, want := range map[string]string{"a": "1 3", "b": "1 2", "c": "", "d": "2 3"} {
		if _, got := find(element); got != want {
			t.Errorf("%s: got %q, want %q", element, got, want)
		}
	}
}
