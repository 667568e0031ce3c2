package query

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func entriesOf0b(bucket, from string, limit uint32) *messages.Question {
	q := read0b()
	q.GetRead().Entries = &messages.ReadEntries{Bucket: bucket, From: []byte(from), Limit: limit}
	return q
}

// writeItems commits entries of the actor 0b. An empty value deletes one.
func (tb *damageTable) writeItems(keysAndValues ...string) {
	turn := emitting("0b", 0)
	for i := 0; i < len(keysAndValues); i += 2 {
		key, value := keysAndValues[i], keysAndValues[i+1]
		write := &messages.BucketWrite{Bucket: "items", Key: []byte(key), Value: []byte(value), Deleted: value == ""}
		turn.Buckets = append(turn.Buckets, write)
	}
	tb.commit(turn)
}

// wantPages reads the bucket "items" from a key on, and checks its pages, which end with an outcome if one fails.
func (tb *damageTable) wantPages(from string, limit uint32, want string) {
	tb.t.Helper()
	var pages []string
	for more := true; more && len(pages) < 10; {
		reply := tb.Answer(requestOf(entriesOf0b("items", from, limit)))
		state := &messages.ActorState{}
		if reply.GetCode() != actors.CodeOK {
			pages = append(pages, outcomeOf(reply))
			break
		}
		if err := proto.Unmarshal(reply.GetPayload(), state); err != nil || state.GetEntries() == nil {
			tb.t.Fatalf("the answer is %v, %v", state, err)
		}
		var entries []string
		for _, e := range state.GetEntries().GetEntries() {
			entries = append(entries, fmt.Sprintf("%s=%.3s", e.GetKey(), e.GetValue()))
		}
		pages = append(pages, strings.Join(entries, " "))
		more = state.GetEntries().GetMore()
		from = string(state.GetEntries().GetNext())
	}
	if got := strings.Join(pages, " | "); got != want {
		tb.t.Errorf("got the pages %q, want %q", got, want)
	}
}

func TestEntriesIncludeUnwrittenChanges(t *testing.T) {
	tb := newDamageTable(t)
	tb.writeItems("\x00", "1", "x", "", "y", "2", "\xff\xff", "3")
	for range 2 {
		tb.wantPages("", 0, "\x00=1 y=2 \xff\xff=3")
		tb.wantPages("", 3, "\x00=1 y=2 \xff\xff=3")
		tb.wantPages("", 2, "\x00=1 y=2 | \xff\xff=3")
		tb.wantPages("x", 1, "y=2 | \xff\xff=3")
		tb.wantPages("\xff\xff\xff", 1, "")
		tb.flush()
	}
}

func TestPagesOfEntriesAreBounded(t *testing.T) {
	tb := newDamageTable(t)
	tb.writeItems("a", "1", "b", strings.Repeat("2", 500), "c", "3")
	limits := &tb.env.Cfg.Limits
	limits.ScanRows = 2
	tb.wantPages("", 0, "a=1 b=222 | c=3 x= | y=")
	limits.ScanRows, limits.ScanBytes = 100, 100
	tb.wantPages("", 0, "a=1 b=222 | c=3 x= y=")
	limits.ScanBytes, limits.AnswerBytes = 1<<20, 100
	tb.wantPages("", 0, "a=1 | b=222 | c=3 x= y=")
}

func TestEntriesStopAtDamage(t *testing.T) {
	tb := newDamageTable(t)
	tb.writeItems("a", "1", "z", "2") // not in the store yet
	tb.damage(tb.bucketRow("items", "y"))
	tb.wantPages("", 0, "a=1 x= | "+retryAfterRepair)
	tb.lose(tb.bucketRow("items", "y"))
	tb.wantPages("", 0, "a=1 x= | "+failsForGood)
	tb.wantPages("y\x00", 0, "z=2")
	tb.wantPages("zz", 0, "")
}

func TestPrivateEntriesAreRefused(t *testing.T) {
	tb := newDamageTable(t)
	relayed := entriesOf0b("items", "", 0)
	reserved := entriesOf0b("queued", "", 0)
	absent := entriesOf0b("items", "", 0)
	relayed.GetRead().Related = false
	reserved.GetRead().Kind = actors.SubscriptionKind
	absent.GetRead().Key = "0z"
	for q, want := range map[*messages.Question]messages.Code{
		entriesOf0b(protocol.MembersBucket, "", 0): actors.CodeInvalid,
		entriesOf0b(protocol.TopicsBucket, "", 0):  actors.CodeInvalid,
		entriesOf0b("", "", 0):                     actors.CodeInvalid,
		entriesOf0b("items\x00x", "", 0):           actors.CodeInvalid,
		entriesOf0b("unused", "", 0):               actors.CodeOK,
		reserved:                                   actors.CodeInvalid,
		relayed:                                    actors.CodeInvalid,
		absent:                                     actors.CodeNotFound,
	} {
		if reply := tb.Answer(requestOf(q)); reply.GetCode() != want {
			t.Errorf("%v: got %v, want %v", q, reply, want)
		}
	}
}
