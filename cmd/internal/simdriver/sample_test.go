package simdriver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const backupPartitions = 3

// memory is a backup with one chunk in each partition.
type memory map[uint64][]*messages.Row

func (memory) Manifest() *messages.BackupManifest {
	return &messages.BackupManifest{Time: 7, Table: &messages.Table{PartitionCount: backupPartitions}}
}

func (m memory) Chunks(p uint64, visit func(*messages.BackupChunk) error) error {
	slices.SortFunc(m[p], func(a, b *messages.Row) int { return bytes.Compare(a.GetKey(), b.GetKey()) })
	return visit(&messages.BackupChunk{Rows: m[p], Last: true, Applied: &messages.AppliedRow{}})
}

func encoded(m proto.Message) []byte {
	data, _ := proto.Marshal(m)
	return data
}

func (m memory) put(id actors.ActorID, key, value []byte) {
	p := ring.Partition(id.Kind, id.Key, backupPartitions)
	m[p] = append(m[p], &messages.Row{Key: rows.RelativeKey(key), Value: value})
}

// actor adds an actor whose state has a text.
func (m memory) actor(kind, key, text string) actors.ActorID {
	id := actors.ActorID{Kind: kind, Key: key}
	m.put(id, rows.ActorKey(0, id), encoded(&messages.ActorRow{State: encoded(wrapperspb.String(text)), BehaviorVersion: 1, Version: 1}))
	return id
}

// shop has n orders, each with a payment of the same key and a customer of its own. One order has a task.
func shop(n int) memory {
	m := memory{}
	for i := range n {
		order := m.actor("order", fmt.Sprint("o", i), fmt.Sprint("c", i))
		m.put(order, rows.BucketKey(0, order, "lines", []byte("1")), nil)
		m.actor("payment", order.Key, "")
		m.actor("customer", fmt.Sprint("c", i), "")
	}
	m.put(actors.ActorID{Kind: "order", Key: "o3"}, rows.WorkKey(0, 9),
		encoded(&messages.Work{Id: 9, Kind: "order", Key: "o3", Name: "Charge"}))
	return m
}

func program(kinds ...string) (behaviors []*actors.Behavior) {
	for _, kind := range kinds {
		get := actors.NewQuery[*wrapperspb.StringValue, *wrapperspb.StringValue](kind, "Get")
		behaviors = append(behaviors, actors.Define(kind, actors.Read(get,
			func(v actors.View[*wrapperspb.StringValue], _ *wrapperspb.StringValue) (*wrapperspb.StringValue, error) {
				return v.State, nil
			})))
	}
	return behaviors
}

// take returns a sample and its rows, as "type kind/key".
func take(t *testing.T, m memory, size int) (*Sample, map[string]bool) {
	t.Helper()
	s, err := TakeSample(t.Context(), m, program("order", "payment", "customer", "room"), size)
	if err != nil {
		t.Fatal(err)
	}
	has := map[string]bool{}
	err = eachRow(t.Context(), s, func(p uint64, _ *messages.Row, row *rows.Parsed) {
		has[row.Sort+" "+row.Kind+"/"+row.Key] = true
		if ring.Partition(row.Kind, row.Key, partitions) != p {
			t.Errorf("%s/%s is in partition %d", row.Kind, row.Key, p)
		}
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return s, has
}

func TestSampleKeepsRelatedActorsAndRareWork(t *testing.T) {
	s, has := take(t, shop(1000), 100)
	if s.Of != 3000 || s.Actors < 25 || s.Actors > 100 || s.Manifest().GetTime() != 7 {
		t.Errorf("got %d of %d actors at time %d", s.Actors, s.Of, s.Manifest().GetTime())
	}
	if !has["work order/o3"] || !has["actor order/o3"] {
		t.Error("the only actor with a task is missing")
	}
	for i := range 1000 {
		for _, related := range []string{"bucket order/o%d", "actor payment/o%d", "actor customer/c%d"} {
			if want := fmt.Sprintf(related, i); has[fmt.Sprint("actor order/o", i)] && !has[want] {
				t.Errorf("the sample has order/o%d without %s", i, want)
			}
		}
	}
	if again, _ := take(t, shop(1000), 100); !reflect.DeepEqual(s, again) {
		t.Error("the same backup gives another sample")
	}
}

func TestSampleSizes(t *testing.T) {
	for _, c := range []struct{ orders, size, want int }{{10, 30, 30}, {10, 500, 30}, {10, 1, 1}} {
		if s, _ := take(t, shop(c.orders), c.size); s.Actors != c.want {
			t.Errorf("%+v: got %d actors", c, s.Actors)
		}
	}
}

func TestSampleLeavesOutLargeActors(t *testing.T) {
	m := shop(5)
	large := m.actor("room", "lobby", "")
	m.put(large, rows.BucketKey(0, large, "posts", []byte("1")), make([]byte, actorBytesMax))
	if s, has := take(t, m, 100); s.Actors != 15 || s.Of != 16 || has["actor room/lobby"] || has["bucket room/lobby"] {
		t.Errorf("got %d of %d actors: %v", s.Actors, s.Of, has)
	}
}

func TestSampleLeavesOutWhatTheProgramCannotRun(t *testing.T) {
	m := shop(5)
	m.actor("coupon", "o1", "")
	newer := actors.ActorID{Kind: "room", Key: "o2"}
	m.put(newer, rows.BucketKey(0, newer, "posts", []byte("1")), nil)
	m.put(newer, rows.ActorKey(0, newer), encoded(&messages.ActorRow{BehaviorVersion: 2, Version: 1}))
	if s, has := take(t, m, 100); s.Actors != 15 || s.Of != 17 || has["actor coupon/o1"] || has["bucket room/o2"] {
		t.Errorf("got %d of %d actors: %v", s.Actors, s.Of, has)
	}
}

func TestTakeStopsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := TakeSample(ctx, shop(5), nil, 10); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

// The middle actor of the committed transaction is of a kind that the program lacks, so the sample cannot have it.
func TestSampleHasOnlyCommittedTransactions(t *testing.T) {
	m := shop(2)
	session := protocol.AtomicSession(1, backupPartitions, 0)
	prepare := func(kind, key string, number uint64, turn *messages.Turn) {
		turn.Kind, turn.Key = kind, key
		m.put(actors.ActorID{Kind: kind, Key: key}, rows.Key(0, protocol.PreparedKey(kind, key)), encoded(&messages.PreparedTurn{
			Turn: turn, Sends: []*messages.Send{{}}, Request: &messages.RequestID{Client: session, Sequence: number},
		}))
	}
	prepare("order", "new", 1, &messages.Turn{})
	prepare("coupon", "c", 2, &messages.Turn{
		Request: &messages.RequestID{Client: session, Sequence: 1},
		Cause:   &messages.Cause{Cause: &messages.Cause_Atomic{Atomic: &messages.AtomicSend{}}},
	})
	m.put(actors.ActorID{Kind: "payment", Key: "o0"}, rows.SessionKey(0, string(session)),
		encoded(&messages.SessionRow{Answers: []*messages.Answer{{Sequence: 2}}}))
	prepare("order", "o1", 16, &messages.Turn{})
	_, has := take(t, m, 100)
	if !has["prepared order/new"] || has["prepared order/o1"] || has["prepared coupon/c"] || !has["actor order/o1"] {
		t.Errorf("got %v", has)
	}
}

// The sample has no sessions, so the turn that waits for a forwarded reply must have it.
func TestSampleKeepsAForwardedReply(t *testing.T) {
	const digest = 9
	m := shop(1)
	session := protocol.AtomicSession(1, backupPartitions, 0)
	m.put(actors.ActorID{Kind: "order", Key: "o0"}, rows.Key(0, protocol.PreparedKey("order", "o0")), encoded(&messages.PreparedTurn{
		Turn: &messages.Turn{Kind: "order", Key: "o0"}, Request: &messages.RequestID{Client: session, Sequence: 1},
		Sends: []*messages.Send{{Kind: "payment", Key: "o0", FromKind: "order", FromKey: "o0", Forward: true}},
	}))
	receiver := actors.ActorID{Kind: "payment", Key: "o0"}
	m.put(receiver, rows.SessionKey(0, string(session)),
		encoded(&messages.SessionRow{Answers: []*messages.Answer{{Sequence: 1, Digest: digest, ReplyApart: true, Origin: 7}}}))
	m.put(receiver, rows.Key(0, protocol.ReplyKey(string(session), 1, digest)), []byte("paid"))
	s, _ := take(t, m, 100)
	var got []byte
	err := eachRow(t.Context(), s, func(_ uint64, _ *messages.Row, row *rows.Parsed) {
		if p, ok := row.Value.(*messages.PreparedTurn); ok {
			got = p.GetTurn().GetReply()
		}
	}, nil)
	if err != nil || string(got) != "paid" {
		t.Errorf("got the reply %q, %v; want the receiver's", got, err)
	}
}
