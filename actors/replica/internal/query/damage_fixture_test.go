package query

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// The outcomes of a question that needs a row which can't be read.
const (
	retryAfterRepair = "unavailable until the repair"
	failsForGood     = "failed, because no replica has a copy"
	storeUnreadable  = "unavailable, because a row can't be decoded"
)

// outcomeOf names a reply that is an error.
func outcomeOf(reply *messages.Reply) string {
	is := func(code messages.Code, text string) bool {
		return reply.GetCode() == code && strings.Contains(reply.GetMessage(), text)
	}
	switch {
	case is(actors.CodeUnavailable, "retry when it is repaired"):
		return retryAfterRepair
	case is(actors.CodeFailed, "no replica has a good copy"):
		return failsForGood
	case is(actors.CodeUnavailable, "cannot read its store"):
		return storeUnreadable
	}
	return fmt.Sprint(reply)
}

// damageTable is a group whose rows are all in the store. Its first partition has the actors 0a, 0b and 0c, and its second
// one has 1a. All match rareValue. 0b also has a timer, bucket entries and two events.
type damageTable struct {
	*table
	// eventsAt is the entry with the events.
	eventsAt uint64
}

var (
	rareValues = &[3]int{1, 3, 0}
	actor0b    = actors.ActorID{Kind: "k", Key: "0b"}
)

func newDamageTable(t *testing.T) *damageTable {
	tb := &damageTable{table: newGroup(t, 1, shared.Limits{})}
	tb.env.Repairs = map[string]*shared.Repair{}
	for _, key := range []string{"0a", "0b", "0c", "1a"} {
		tb.set(key, rareValues)
	}
	turn := emitting("0b", 2)
	turn.Timers = []*messages.TimerChange{{Name: "wake", Timer: &messages.Timer{Due: tb.now + 1, Method: "Set"}}}
	for _, bucket := range []string{"items", protocol.TopicsBucket, protocol.MembersBucket} {
		for _, key := range []string{"x", "y"} {
			turn.Buckets = append(turn.Buckets, &messages.BucketWrite{Bucket: bucket, Key: []byte(key)})
		}
	}
	tb.commit(turn)
	tb.eventsAt = tb.state.Applied
	tb.flush()
	return tb
}

func (tb *damageTable) spaceOf(key string) uint64 {
	return tb.state.Partitions()[tb.offsetOf(key)].Space
}

func (tb *damageTable) stateRow(key string) []byte {
	return rows.ActorKey(tb.spaceOf(key), actors.ActorID{Kind: "k", Key: key})
}

func (tb *damageTable) timerRow() []byte { return rows.TimerKey(tb.spaceOf("0b"), actor0b, "wake") }

func (tb *damageTable) bucketRow(bucket, key string) []byte {
	return rows.BucketKey(tb.spaceOf("0b"), actor0b, bucket, []byte(key))
}

func (tb *damageTable) eventRow(number uint32) []byte {
	return rows.EventKey(tb.spaceOf("0b"), tb.eventsAt, number)
}

// indexRowOf returns the key of the IndexRow in the partition of an actor.
func (tb *damageTable) indexRowOf(key string) []byte {
	return rows.Key(tb.spaceOf(key), rows.IndexKey("k", tb.x.ID))
}

func (tb *damageTable) indexEntryOf(key string) []byte {
	entry := index.Entry(tb.x.ID, tb.x.Fields, key, tb.records[key].row.GetState())
	return rows.Key(tb.spaceOf(key), rows.IndexEntryKey("k", entry))
}

// damage damages a row, whose repair has only just begun.
func (tb *damageTable) damage(key []byte) {
	tb.store.Corrupt(key)
	tb.env.Repairs[string(key)] = &shared.Repair{Damage: rows.RowDamage(key, "test"), Since: tb.env.Tick}
}

// lose damages a row of which no replica has a good copy.
func (tb *damageTable) lose(key []byte) {
	tb.damage(key)
	tb.env.Repairs[string(key)].Lost = true
}

// loseBlock loses a range around a row, so the store can't tell which rows were there.
func (tb *damageTable) loseBlock(key []byte) {
	d := rows.Damage{From: key, To: rows.PrefixEnd(key)}
	tb.store.CorruptRange(d.From, d.To)
	tb.env.Repairs[string(key)] = &shared.Repair{Damage: d, Lost: true}
}

// garble gives a row a value that is no message, without the store noticing.
func (tb *damageTable) garble(key []byte) { tb.put(key, []byte{0xff}) }

func (tb *damageTable) put(key, value []byte) {
	tb.store.Edit(rows.Op{Kind: rows.Put, Key: key, Value: value})
}

func requestOf(q *messages.Question) *call.Request {
	return &call.Request{Partition: 7, Call: &messages.Call{Question: q}}
}

// want checks the master's answer to a question: an outcome, or the text of describePage.
func (tb *damageTable) want(what string, q *messages.Question, want string) {
	tb.t.Helper()
	reply := tb.Answer(requestOf(q))
	got := outcomeOf(reply)
	if reply.GetCode() == actors.CodeOK && q.GetPage() != nil {
		got = tb.describePage(q.GetPage(), reply.GetPayload())
	}
	if got != want {
		tb.t.Errorf("%s: got %q, want %q", what, got, want)
	}
}

// describePage returns the count of an answer, or its intact. A key is in parentheses if nothing else is known of its actor.
func (tb *damageTable) describePage(page *messages.ReadPage, payload []byte) string {
	list, found := &messages.ActorList{}, &messages.FoundActors{}
	var answer proto.Message = list
	if page.GetFind() != nil {
		answer = found
	}
	if err := proto.Unmarshal(payload, answer); err != nil {
		tb.t.Fatal(err)
	}
	if count := list.GetCount() + found.GetCount(); count > 0 {
		return fmt.Sprint(count, " actors")
	}
	listed := list.GetActors()
	for _, part := range append([]*messages.FoundActors{found}, found.GetOthers()...) {
		for _, f := range part.GetActors() {
			listed = append(listed, f.GetActor())
		}
	}
	var keys []string
	for _, a := range listed {
		if proto.Equal(a, &messages.ListedActor{Key: a.GetKey()}) {
			keys = append(keys, "("+a.GetKey()+")")
		} else {
			keys = append(keys, a.GetKey())
		}
	}
	return strings.Join(keys, " ")
}

// pageOf returns the question of a list or a lookup in the first partition.
func pageOf(q actors.ListQuery, options ...func(*messages.ReadPage)) *messages.Question {
	q.Kind = "k"
	page, _ := q.Question()
	for _, option := range options {
		option(page)
	}
	return &messages.Question{Question: &messages.Question_Page{Page: page}}
}

func list(options ...func(*messages.ReadPage)) *messages.Question {
	return pageOf(actors.ListQuery{}, options...)
}

func find(options ...func(*messages.ReadPage)) *messages.Question {
	return pageOf(rareValue, options...)
}

func withStates(page *messages.ReadPage) { page.States, page.StateBytes = true, 1000 }
func descending(page *messages.ReadPage) { page.Descending = true }

// inTwoPartitions asks for a separate answer of the second partition too.
func inTwoPartitions(page *messages.ReadPage) { page.GetFind().Others = 1 }

func counting(page *messages.ReadPage) {
	if ask := page.GetFind(); ask != nil {
		ask.Count = true
	} else {
		page.GetList().Count = true
	}
}

// inGroup asks for one page of 20 actors from all partitions.
func inGroup(page *messages.ReadPage) {
	merge := &messages.MergePartitions{Others: groupSize - 1, Limit: 20}
	if ask := page.GetFind(); ask != nil {
		ask.Merge = merge
	} else {
		page.GetList().Merge = merge
	}
}

func read0b() *messages.Question {
	return &messages.Question{Question: &messages.Question_Read{Read: &messages.ReadActor{Kind: "k", Key: "0b", Related: true}}}
}

func indexesOf(kind string) *messages.Question {
	return &messages.Question{Question: &messages.Question_Indexes{Indexes: &messages.ListIndexes{Kind: kind}}}
}

func watchOf(ask *messages.WatchEvents) *messages.Question {
	ask.Kind = "k"
	return &messages.Question{Question: &messages.Question_Watch{Watch: ask}}
}
