package repartition

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

var atomicSession = protocol.AtomicSession(1, 1, 0)

// prepare adds a prepared turn whose atomic send has a number.
func (m *memory) prepare(id actors.ActorID, number uint64, turn *messages.Turn) {
	turn.Kind, turn.Key = id.Kind, id.Key
	m.put(m.of(id), rows.Key(0, protocol.PreparedKey(id.Kind, id.Key)), &messages.PreparedTurn{
		Turn: turn, Sends: []*messages.Send{{}}, Began: m.applied[m.of(id)].GetTime(),
		Request: &messages.RequestID{Client: atomicSession, Sequence: number},
	})
}

// sendTo adds an undelivered send from the actor 0, and returns the start of the turn that it causes.
func (m *memory) sendTo(id actors.ActorID) *messages.Turn {
	from := m.of(actor(0))
	to := m.of(id)
	applied := m.applied[m.of(actor(0))]
	if !slices.ContainsFunc(applied.GetLastSends(), func(d *messages.Delivered) bool { return d.GetPartition() == to }) {
		applied.LastSends = append(applied.LastSends, &messages.Delivered{Partition: to})
	}
	last := applied.LastSends[slices.IndexFunc(applied.LastSends, func(d *messages.Delivered) bool { return d.GetPartition() == to })]
	last.Sequence++
	m.put(from, rows.SendKey(0, to, last.GetSequence()), &messages.Send{
		Partition: to, Sequence: last.GetSequence(), Kind: id.Kind, Key: id.Key, FromKind: "user", FromKey: "u0",
	})
	return &messages.Turn{
		Request: &messages.RequestID{Client: rows.SendSession(from), Sequence: last.GetSequence()},
		Cause: &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{
			Source: from, Sequence: last.GetSequence(), FromKind: "user", FromKey: "u0", ReplyTo: "Paid",
		}}},
	}
}

// A send has started the committed transaction of u1 and u2, and a call that of u3. That of u4 is still open.
func TestTransactionsEnd(t *testing.T) {
	eachCount(t, func(t *testing.T, from, to uint32) {
		m := newMemory(from)
		call := &messages.RequestID{Client: []byte("a client's bytes"), Sequence: 7}
		atomic := &messages.Cause{Cause: &messages.Cause_Atomic{Atomic: &messages.AtomicSend{FromKey: "u1", ReplyTo: "Booked"}}}
		m.prepare(actor(1), 1, m.sendTo(actor(1)))
		m.prepare(actor(2), 2, &messages.Turn{Cause: atomic, Request: &messages.RequestID{Client: atomicSession, Sequence: 1}})
		m.prepare(actor(3), 16, &messages.Turn{Request: call})
		m.prepare(actor(4), 31, m.sendTo(actor(4)))
		m.put(1, rows.SessionKey(0, string(atomicSession)),
			&messages.SessionRow{Answers: []*messages.Answer{{Sequence: 2}, {Sequence: 16}}})
		m.applied[1].LastAtomic = 45
		want := map[string]*messages.Turn{
			"u1": {Cause: &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{
				FromKind: "user", FromKey: "u0", ReplyTo: "Paid",
			}}}},
			"u2": {Cause: atomic},
			"u3": {Request: call},
		}
		once, _ := m.convert(t, to)
		twice, _ := once.convert(t, 3)
		for _, out := range []*memory{once, twice} {
			var got []string
			for _, sort := range []string{"send", "session", "prepared"} {
				out.each(sort, func(_ uint64, _ *messages.Row, row *rows.Parsed) { got = append(got, sort+" "+row.Key) })
			}
			slices.Sort(got)
			if !slices.Equal(got, []string{"prepared u1", "prepared u2", "prepared u3", "send u4"}) {
				t.Fatalf("got the rows %q", got)
			}
			out.each("prepared", func(_ uint64, _ *messages.Row, row *rows.Parsed) {
				p, turn := row.Value.(*messages.PreparedTurn), want[row.Key]
				turn.Kind, turn.Key = row.Kind, row.Key
				if !p.GetCommitted() || p.Request != nil || !proto.Equal(p.GetTurn(), turn) {
					t.Errorf("got %v, want %v as committed", p, turn)
				}
			})
			if got := out.applied[1].GetLastAtomic(); got != 45 {
				t.Errorf("the newest reserved number is %d, want 45", got)
			}
		}
	})
}

// The actor u1 has sent to u2, and forwarded to u3, which has committed. The conversion also verifies the backups.
func TestForwardedReplyMovesIntoItsTurn(t *testing.T) {
	const origin, digest = 7, 9
	large := []byte(strings.Repeat("large", 2000))
	for name, test := range map[string]struct {
		answer *messages.Answer
		want   *messages.Turn
	}{
		"inline": {&messages.Answer{Reply: []byte("small"), Origin: origin}, &messages.Turn{Reply: []byte("small"), ReplyOrigin: origin}},
		"large":  {&messages.Answer{ReplyApart: true, Digest: digest, Origin: origin}, &messages.Turn{Reply: large, ReplyOrigin: origin}},
		"lost":   {&messages.Answer{Erased: true, ReplyDropped: true}, &messages.Turn{ReplyLost: true}},
	} {
		m := newMemory(6)
		forward := []*messages.Send{{Kind: "user", Key: "u3", FromKind: "user", FromKey: "u1", Forward: true}}
		prepare := func(i int, turn *messages.Turn, sends []*messages.Send) {
			id := actor(i)
			turn.Kind, turn.Key = id.Kind, id.Key
			m.put(m.of(id), rows.Key(0, protocol.PreparedKey(id.Kind, id.Key)), &messages.PreparedTurn{
				Turn: turn, Sends: sends, Request: &messages.RequestID{Client: atomicSession, Sequence: uint64(i)},
			})
		}
		prepare(1, &messages.Turn{}, append([]*messages.Send{{Kind: "user", Key: "u2"}}, forward...))
		prepare(2, &messages.Turn{
			Reply: []byte("own"), Request: &messages.RequestID{Client: atomicSession, Sequence: 1},
			Cause: &messages.Cause{Cause: &messages.Cause_Atomic{Atomic: &messages.AtomicSend{}}},
		}, forward)
		last := m.of(actor(3))
		test.answer.Sequence = 2
		m.put(last, rows.SessionKey(0, string(atomicSession)), &messages.SessionRow{Answers: []*messages.Answer{test.answer}})
		if test.answer.GetReplyApart() {
			m.rows[last] = append(m.rows[last], &messages.Row{Key: protocol.ReplyKey(string(atomicSession), 2, digest), Value: large})
		}
		test.want.Kind, test.want.Key = "user", "u1"

		once, _ := m.convert(t, 4)
		twice, _ := once.convert(t, 9)
		for _, out := range []*memory{once, twice} {
			turns := map[string]*messages.Turn{}
			out.each("prepared", func(_ uint64, _ *messages.Row, row *rows.Parsed) {
				turns[row.Key] = row.Value.(*messages.PreparedTurn).GetTurn()
			})
			if !proto.Equal(turns["u1"], test.want) || string(turns["u2"].GetReply()) != "own" {
				t.Errorf("%s, in %d partitions: got %.300v", name, out.count, turns)
			}
			out.each("reply", func(p uint64, _ *messages.Row, _ *rows.Parsed) {
				t.Errorf("%s: partition %d has a reply without a session", name, p)
			})
		}
	}
}

func TestPreparedResultKeepsItsTask(t *testing.T) {
	eachCount(t, func(t *testing.T, from, to uint32) {
		m := newMemory(from)
		id := actor(1)
		for number, name := range map[uint64]string{7: "Other", 8: "Ended"} {
			m.put(m.of(id), rows.WorkKey(0, number), &messages.Work{Id: number, Kind: id.Kind, Key: id.Key, Name: name})
		}
		m.applied[m.of(id)].LastWork = 8
		m.prepare(id, 1, &messages.Turn{Cause: &messages.Cause{Cause: &messages.Cause_Work{Work: &messages.WorkDone{Id: 8}}}})
		m.put(1, rows.SessionKey(0, string(atomicSession)), &messages.SessionRow{Answers: []*messages.Answer{{Sequence: 1}}})
		out, _ := m.convert(t, to)
		names := map[uint64]string{}
		out.each("work", func(_ uint64, _ *messages.Row, row *rows.Parsed) {
			task := row.Value.(*messages.Work)
			names[task.GetId()] = task.GetName()
		})
		var ended uint64
		out.each("prepared", func(_ uint64, _ *messages.Row, row *rows.Parsed) {
			ended = row.Value.(*messages.PreparedTurn).GetTurn().GetCause().GetWork().GetId()
		})
		if len(names) != 2 || names[ended] != "Ended" {
			t.Errorf("the prepared turn ends task %d of %v", ended, names)
		}
	})
}

// The prepared turn cancels a periodic timer, and starts another.
func TestRewindOfAPreparedTurn(t *testing.T) {
	const minute = int64(time.Minute)
	m := newMemory(1)
	id := actor(1)
	m.date, m.applied[1].Time = 1000*minute, 2000*minute
	running := &messages.Timer{Due: 2001 * minute, Every: 5 * minute}
	m.put(1, rows.TimerKey(0, id, "old"), &messages.TimerChange{Name: "old", Timer: running})
	m.put(1, rows.DueKey(0, running.GetDue(), id, "old"), nil)
	m.prepare(id, 1, &messages.Turn{Timers: []*messages.TimerChange{
		{Name: "new", Timer: running}, {Name: "old", WasDue: running.GetDue()},
	}})
	survey := NewSurvey(m)
	out := newMemory(1)
	verify(t, survey)
	if timers, _, _ := survey.Work(); timers != 2 {
		t.Errorf("the survey counts %d timers, want the stored one and the new one", timers)
	}
	convert := survey.Rewind().Converter()
	err := m.Chunks(1, func(c *messages.BackupChunk) error {
		c, err := convert(c)
		out.rows[1] = append(out.rows[1], c.GetRows()...)
		return err
	})
	var got []int64
	out.each("prepared", func(_ uint64, _ *messages.Row, row *rows.Parsed) {
		p := row.Value.(*messages.PreparedTurn)
		started := p.GetTurn().GetTimers()[0]
		canceled := p.GetTurn().GetTimers()[1]
		got = append(got, p.GetBegan(), started.GetWasDue(), started.GetTimer().GetDue(), canceled.GetWasDue())
	})
	if want := []int64{m.date, 0, m.date + minute, m.date + minute}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got the times %v, %v; want %v", got, err, want)
	}
}
