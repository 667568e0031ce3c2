package repartition

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func TestOverlappingMatchesTheRing(t *testing.T) {
	for _, c := range [][2]uint32{{1, 1}, {3, 7}, {64, 256}, {256, 100}, {4095, 4096}} {
		for p := uint64(1); p <= uint64(c[0]); p++ {
			from, to := ring.Slice(p, c[0])
			s := overlapping(p, uint64(c[0]), uint64(c[1]))
			start, _ := ring.Slice(s.first, c[1])
			_, end := ring.Slice(s.last, c[1])
			if start > from || end < to || s.len() > uint64(c[1]/c[0])+2 {
				t.Fatalf("slice %d of %d does not lie in the slices %v of %d", p, c[0], s, c[1])
			}
		}
	}
}

func TestRowsFollowTheirActors(t *testing.T) {
	eachCount(t, func(t *testing.T, from, to uint32) {
		m := newMemory(from)
		ids := map[string]string{}
		for i := range 50 {
			id := actor(i)
			p := m.of(id)
			m.put(p, rows.ActorKey(0, id), &messages.ActorRow{State: []byte(id.Key), BehaviorVersion: 2, Version: 7})
			m.put(p, rows.BucketKey(0, id, "notes", []byte{0, 1}), wrapperspb.Bytes(make([]byte, 30<<10)))
			m.put(p, rows.TimerKey(0, id, "t"), &messages.TimerChange{Name: "t", Timer: &messages.Timer{Due: 5}})
			m.put(p, rows.DueKey(0, 5, id, "t"), nil)
			m.applied[p].LastWork++
			m.applied[p].Kinds = []*messages.KindVersion{{Kind: "user", Version: 2}}
			w := &messages.Work{Id: m.applied[p].GetLastWork(), Kind: id.Kind, Key: id.Key, Name: "Charge"}
			if i%2 == 0 { // the others are from before IDs were stored
				w.Uid = "stored " + id.Key
			}
			m.put(p, rows.WorkKey(0, w.GetId()), w)
			ids[id.Key] = protocol.TaskIDOf("old", p, w)
		}
		out, _ := m.convert(t, to)
		if m.reads != int(from) {
			t.Errorf("%d reads of %d partitions", m.reads, from)
		}
		for _, sort := range []string{"actor", "bucket", "timer", "due"} {
			var all [2]map[string]string
			for i, b := range []*memory{m, out} {
				all[i] = map[string]string{}
				b.each(sort, func(_ uint64, row *messages.Row, _ *rows.Parsed) {
					all[i][string(row.GetKey())] += "=" + string(row.GetValue())
				})
			}
			if !cmp.Equal(all[0], all[1]) {
				t.Errorf("the rows of the type %s differ", sort)
			}
		}
		got := map[string]string{}
		out.each("work", func(p uint64, _ *messages.Row, row *rows.Parsed) {
			got[row.Key] = protocol.TaskIDOf("new", p, row.Value.(*messages.Work))
			if kinds := out.applied[p].GetKinds(); len(kinds) != 1 || kinds[0].GetVersion() != 2 {
				t.Errorf("partition %d has the versions %v", p, kinds)
			}
		})
		if diff := cmp.Diff(ids, got); diff != "" {
			t.Errorf("the IDs of tasks: %s", diff)
		}
	})
}

// Of the sends in the outboxes, some are below their receiver's low-water mark, and some have an answer.
func TestSendsArriveOnceAndInOrder(t *testing.T) {
	type route struct{ from, to uint64 }
	eachCount(t, func(t *testing.T, from, to uint32) {
		m := newMemory(from)
		rng := rand.New(rand.NewPCG(1, 2))
		want, newest, streams := map[string][]string{}, map[route]uint64{}, map[route]*messages.SessionRow{}
		for i := range 400 {
			a := actor(rng.IntN(8))
			b := actor(rng.IntN(8))
			r := route{m.of(a), m.of(b)}
			pair := a.Key + ">" + b.Key
			newest[r]++
			s := &messages.Send{
				Partition: r.to, Sequence: newest[r], FromKind: a.Kind, FromKey: a.Key, Kind: b.Kind, Key: b.Key, ReplyTo: fmt.Sprint(i),
			}
			m.put(r.from, rows.SendKey(0, r.to, s.GetSequence()), s)
			if streams[r] == nil {
				streams[r] = &messages.SessionRow{}
			}
			switch {
			case i < 50:
				streams[r].LowWater = s.GetSequence() + 1
			case len(want[pair]) == 0 && rng.IntN(3) > 0:
				streams[r].Answers = append(streams[r].Answers, &messages.Answer{Sequence: s.GetSequence()})
			default:
				want[pair] = append(want[pair], s.GetReplyTo())
			}
		}
		for r, s := range streams {
			m.put(r.to, rows.SessionKey(0, string(rows.SendSession(r.from))), s)
			m.applied[r.from].LastSends = append(m.applied[r.from].LastSends, &messages.Delivered{Partition: r.to, Sequence: newest[r]})
		}
		out, report := m.convert(t, to)
		got, count := map[string][]string{}, uint64(0)
		out.each("send", func(p uint64, _ *messages.Row, row *rows.Parsed) {
			s := row.Value.(*messages.Send)
			if out.of(actors.ActorID{Kind: s.GetFromKind(), Key: s.GetFromKey()}) != p {
				t.Errorf("partition %d has the send %v", p, s)
			}
			got[s.GetFromKey()+">"+s.GetKey()] = append(got[s.GetFromKey()+">"+s.GetKey()], s.GetReplyTo())
			count++
		})
		if diff := cmp.Diff(want, got); diff != "" || report.Sends != count {
			t.Errorf("%d sends are reported of %d: %s", report.Sends, count, diff)
		}
	})
}

func TestSessionsReachTheirActors(t *testing.T) {
	eachCount(t, func(t *testing.T, from, to uint32) {
		m := newMemory(from)
		for i := range 50 {
			m.put(m.of(actor(i)), rows.SessionKey(0, actor(i).Key),
				&messages.SessionRow{Answers: []*messages.Answer{{Sequence: uint64(i % 2)}}})
		}
		out, report := m.convert(t, to)
		found, copies := 0, uint64(0)
		out.each("session", func(p uint64, _ *messages.Row, row *rows.Parsed) {
			copies++
			if out.of(actors.ActorID{Kind: "user", Key: row.Client}) == p {
				found++
			}
		})
		if found != 50 || report.Sessions != 50 || report.SessionRows != copies || report.ClosedSessions != 0 {
			t.Errorf("%d of 50 sessions are with their actors, in %d rows: %+v", found, copies, report)
		}
	})
	m := newMemory(2)
	for p := range uint64(2) {
		m.put(p+1, rows.SessionKey(0, "client"), &messages.SessionRow{Answers: []*messages.Answer{{Sequence: 1}}})
	}
	if _, report := m.convert(t, 1); report.ClosedSessions != 1 {
		t.Errorf("one session in two merged partitions: %+v", report)
	}
}

func TestLargeRepliesFollowTheirSessions(t *testing.T) {
	eachCount(t, func(t *testing.T, from, to uint32) {
		m := newMemory(from)
		for i := range 20 {
			p := m.of(actor(i))
			client := actor(i).Key
			m.put(p, rows.Key(0, protocol.ReplyKey(client, 0, 0)), &messages.Answer{Reply: []byte("any bytes")})
			m.put(p, rows.SessionKey(0, client), &messages.SessionRow{Answers: []*messages.Answer{{ReplyApart: true}}})
		}
		out, _ := m.convert(t, to)
		clients := map[string]map[uint64][]string{"reply": {}, "session": {}}
		for sort, byPartition := range clients {
			out.each(sort, func(p uint64, _ *messages.Row, row *rows.Parsed) { byPartition[p] = append(byPartition[p], row.Client) })
			for _, list := range byPartition {
				slices.Sort(list)
			}
		}
		if len(clients["reply"]) == 0 || !maps.EqualFunc(clients["reply"], clients["session"], slices.Equal) {
			t.Errorf("the replies are not with their sessions: %v", clients)
		}
	})
}

func TestNotesOfOldRejectionsAreDropped(t *testing.T) {
	m := newMemory(2)
	notes := &messages.SessionRow{Answers: []*messages.Answer{{Sequence: 2, Fenced: true}}}
	m.put(1, rows.SessionKey(0, string(protocol.OldRejectionNotes())), notes)
	out, _ := m.convert(t, 1)
	out.each("session", func(p uint64, _ *messages.Row, row *rows.Parsed) {
		t.Errorf("partition %d has the session %q, which covers only a part of its replies", p, row.Client)
	})
}

func TestRejectionNotesFollowBothActors(t *testing.T) {
	eachCount(t, func(t *testing.T, from, to uint32) {
		m := newMemory(from)
		client := string(protocol.RejectionNotes(7))
		notes := map[uint64]*messages.SessionRow{}
		for i := range 50 { // actor i has rejected a transaction of actor i+50
			p := m.of(actor(i))
			earlier := m.of(actor(i + 50))
			if notes[p] == nil {
				notes[p] = &messages.SessionRow{}
			}
			if !answered(notes[p], earlier) {
				notes[p].Answers = append(notes[p].Answers, &messages.Answer{Sequence: earlier, Fenced: true})
			}
		}
		for p, row := range notes {
			m.put(p, rows.SessionKey(0, client), row)
		}
		out, _ := m.convert(t, to)
		clear(notes)
		out.each("session", func(p uint64, _ *messages.Row, row *rows.Parsed) {
			notes[p], _ = row.Value.(*messages.SessionRow)
			if slices.ContainsFunc(notes[p].GetAnswers(), func(a *messages.Answer) bool { return a.GetSequence() > uint64(to) }) {
				t.Errorf("partition %d notes a partition that does not exist: %v", p, notes[p])
			}
		})
		for i := range 50 {
			if !answered(notes[out.of(actor(i))], out.of(actor(i+50))) {
				t.Errorf("the erasure of %v would not reach %v", actor(i), actor(i+50))
			}
		}
	})
}

// The build is unfinished in the first partition. The last one has no actors, and so no index.
func TestIndexesStayReady(t *testing.T) {
	x, err := index.New((&wrapperspb.StringValue{}).ProtoReflect().Descriptor(), "value")
	if err != nil {
		t.Fatal(err)
	}
	m := newMemory(4)
	for p := uint64(1); p < 4; p++ {
		m.put(p, rows.Key(0, rows.IndexKey("user", x.ID)), &messages.IndexRow{Kind: "user", Fields: x.Fields, Ready: p > 1, BuiltTo: "u3"})
	}
	for i := range 40 {
		id := actor(i)
		state := encoded(wrapperspb.String("a"))
		if p := m.of(id); p < 4 {
			m.put(p, rows.ActorKey(0, id), &messages.ActorRow{State: state})
			if p > 1 || id.Key <= "u3" {
				m.put(p, rows.Key(0, rows.IndexEntryKey("user", index.Entry(x.ID, x.Fields, id.Key, state))), nil)
			}
		}
	}
	for to, want := range map[uint32][]uint64{2: {2}, 8: {3, 4, 5, 6}} {
		out, report := m.convert(t, to)
		var ready []uint64
		out.each("index", func(p uint64, _ *messages.Row, row *rows.Parsed) {
			if row.Value.(*messages.IndexRow).GetReady() {
				ready = append(ready, p)
			}
		})
		if !slices.Equal(ready, want) || report.RebuiltIndexes != want[0]-1 {
			t.Errorf("of %d partitions, %v have the index, want %v: %+v", to, ready, want, report)
		}
	}
}

// subscribed returns a backup with 200 events, and their texts that each subscription has not read.
// reads says how many of a partition's events a subscription has read; below 0, it has a gap.
func subscribed(count uint32, reads map[string]func(p uint64, events int) int) (*memory, map[string][]string) {
	m := newMemory(count)
	texts, unread := map[uint64][]string{}, map[string][]string{}
	for i := range 200 {
		id := actor(i % 20)
		p := m.of(id)
		text := fmt.Sprintf("%s %03d %d", id.Key, i, m.of(id))
		m.put(p, rows.EventKey(0, uint64(i+10), 0), &messages.EventRow{Kind: id.Kind, Key: id.Key, Payload: []byte(text)})
		texts[p] = append(texts[p], text)
	}
	catalog := &messages.SubscriptionCatalog{Partitions: uint64(count)}
	put := func(p uint64, key string, s *messages.SubscriptionState) {
		m.put(p, rows.ActorKey(0, actors.ActorID{Kind: actors.SubscriptionKind, Key: key}), &messages.ActorRow{State: encoded(s)})
	}
	for name, read := range reads {
		sub := &messages.Subscription{Name: name, Kind: "user", Id: uint64(len(catalog.GetSubscriptions()) + 1)}
		catalog.Subscriptions = append(catalog.Subscriptions, sub)
		for p := uint64(1); p <= uint64(count); p++ {
			n := read(p, len(texts[p]))
			c := &messages.SubscriptionCursor{Subscription: sub}
			if n >= 0 {
				c.After = &messages.EventPosition{Index: countedIndex, Number: uint32(n)}
			} else {
				m.applied[p].EventsCutIndex = 3
			}
			put(p, ring.CursorKey(p, name), &messages.SubscriptionState{Cursor: c})
			unread[name] = append(unread[name], texts[p][max(n, 0):]...)
		}
		slices.Sort(unread[name])
	}
	put(1, "catalog", &messages.SubscriptionState{Catalog: catalog})
	return m, unread
}

// unreadOf returns the events after each subscription's cursors, and checks their order and origin.
func unreadOf(t *testing.T, m *memory) (unread map[string][]string, gaps int) {
	texts, last := map[uint64][]string{}, map[string]string{}
	m.each("event", func(p uint64, _ *messages.Row, row *rows.Parsed) {
		e := row.Value.(*messages.EventRow)
		text := string(e.GetPayload())
		if text <= last[e.GetKey()] || text != fmt.Sprintf("%s %03d %d", e.GetKey(), e.GetOriginIndex()-10, e.GetOriginPartition()) {
			t.Errorf("the event %v follows %q", e, last[e.GetKey()])
		}
		texts[p] = append(texts[p], text)
		last[e.GetKey()] = text
	})
	unread = map[string][]string{}
	m.each("actor", func(p uint64, _ *messages.Row, row *rows.Parsed) {
		s := &messages.SubscriptionState{}
		proto.Unmarshal(row.Value.(*messages.ActorRow).GetState(), s)
		if c := s.GetCursor(); c != nil {
			name := c.GetSubscription().GetName()
			unread[name] = slices.Sorted(slices.Values(append(unread[name], texts[p][c.GetAfter().GetNumber():]...)))
			if c.GetAfter() == nil && m.applied[p].GetEventsCutIndex() > 0 {
				gaps++
			}
		} else if s.GetCatalog().GetPartitions() != uint64(m.count) {
			t.Errorf("the catalog is %v", s)
		}
	})
	return unread, gaps
}

func TestSubscriptionsContinueWhereTheyWere(t *testing.T) {
	eachCount(t, func(t *testing.T, from, to uint32) {
		m, want := subscribed(from, map[string]func(uint64, int) int{
			"fast": func(_ uint64, n int) int { return n * 9 / 10 },
			"slow": func(_ uint64, n int) int { return n / 3 },
		})
		out, report := m.convert(t, to)
		again, _ := out.convert(t, 3)
		for _, b := range []*memory{out, again} {
			got, gaps := unreadOf(t, b)
			if diff := cmp.Diff(want, got); diff != "" || gaps > 0 || report.RepeatedEvents > 0 {
				t.Errorf("%d gaps, %+v: %s", gaps, report, diff)
			}
		}
	})
}

func TestRepeatedEventsAreCounted(t *testing.T) {
	for wantGaps, second := range []int{0, -1} {
		m, want := subscribed(2, map[string]func(uint64, int) int{
			"a": func(p uint64, n int) int { return []int{0, n}[p-1] },
			"b": func(p uint64, n int) int { return []int{n, second}[p-1] },
		})
		out, report := m.convert(t, 1)
		got, gaps := unreadOf(t, out)
		repeated := 0
		for name, texts := range want {
			repeated += len(got[name]) - len(texts)
			if slices.ContainsFunc(texts, func(s string) bool { return !slices.Contains(got[name], s) }) {
				t.Errorf("subscription %s misses an event", name)
			}
		}
		if repeated == 0 || report.RepeatedEvents != uint64(repeated) || gaps != wantGaps {
			t.Errorf("%d events are repeated, with %d gaps: %+v", repeated, gaps, report)
		}
	}
}

func TestRowWithoutARuleIsAnError(t *testing.T) {
	m := newMemory(1)
	m.rows[1] = []*messages.Row{{Key: []byte("?new")}}
	survey := NewSurvey(m)
	if err := survey.Chunks(1, func(*messages.BackupChunk) error { return nil }); err != nil {
		t.Fatal(err)
	}
	if _, err := survey.Plan(2); err == nil || !strings.Contains(err.Error(), "unknown row type") {
		t.Errorf("the plan returns %v", err)
	}
}

// A new field of the applied row needs a decision in newTarget.
func TestEveryFieldOfTheAppliedRowIsKnown(t *testing.T) {
	const converted = "time turns last_work last_sends kinds events_cut_index last_atomic"
	const notRestored = `index term voters learners voters_outgoing learners_next auto_leave generation events events_cut_number
		peers restore table_epoch leaps measured others splits erasures feeds recovered_index eras reconciled`
	fields := (&messages.AppliedRow{}).ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		if name := string(fields.Get(i).Name()); !slices.Contains(strings.Fields(converted+" "+notRestored), name) {
			t.Errorf("no rule for AppliedRow.%s", name)
		}
	}
}
