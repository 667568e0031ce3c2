package turns

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/samples"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
	"github.com/ringmaster/ringmaster/messages"
)

type (
	word   = *wrapperspb.StringValue
	wordTx = *actors.Tx[word]
)

var (
	say   = actors.NewCommand[word, word]("diary", "Say")
	look  = actors.NewQuery[word, word]("diary", "Look")
	mail  = actors.NewTask[word, word]("diary", "Mail")
	pages = actors.NewBucket[word]("pages")
)

// diary has a turn that reads and writes a bucket, and then runs the change of a release.
func diary(change func(wordTx) error, options ...actors.Option) *actors.Behavior {
	return actors.Define("diary", append(options,
		actors.Read(look, func(actors.View[word], word) (word, error) { return nil, nil }),
		actors.Do(mail, func(context.Context, word) (word, error) { panic("a task ran") }),
		actors.On(say, func(tx wordTx, m word) (word, error) {
			last, _ := pages.Get(tx, `a "last" [one]`)
			if m.GetValue() == "panic" {
				panic("after " + last.GetValue())
			}
			pages.Put(tx, `a "last" [one]`, m)
			tx.State.Value = fmt.Sprint(last.GetValue(), tx.Rand().Int(), tx.Now())
			return m, change(tx)
		}))...)
}

func unchanged(wordTx) error { return nil }

// sayAll runs some sends in one batch, for a reader that takes nothing until the end.
func sayAll(t *testing.T, share float64, words ...string) (list []*messages.TurnSample, left *messages.TurnSamples, m *turnwatch.Method) {
	b := diary(unchanged)
	method, _ := b.Method("Say")
	watch := turnwatch.New([]*actors.Behavior{b})
	reader := watch.Open(share, nil)
	empty := library.NewSampledStore(&messages.SampledBuckets{Complete: true})
	batch := &Batch{Start: &Start{Buckets: empty}, Now: time.Unix(1e9, 0), Seed: 7}
	for _, w := range words {
		payload, _ := proto.Marshal(wrapperspb.String(w))
		batch.Turns = append(batch.Turns, Turn{Request: Request{Method: method, Payload: payload, Delivery: &messages.Delivery{}}})
	}
	(&Runner{Behavior: b, ID: actors.ActorID{Kind: "diary", Key: "a"}, watch: watch}).Run(batch)
	left = reader.Take()
	for _, encoded := range left.GetSamples() {
		list = append(list, &messages.TurnSample{})
		if err := proto.Unmarshal(encoded, list[len(list)-1]); err != nil {
			t.Fatal(err)
		}
	}
	return list, left, watch.Of(method)
}

func compare(s *messages.TurnSample, b *actors.Behavior) samples.Comparison {
	return samples.NewProgram([]*actors.Behavior{b}).Compare(s)
}

func TestSamplesShowEachChange(t *testing.T) {
	list, _, _ := sayAll(t, 1, "one", "two")
	x := wrapperspb.String("x")
	for _, test := range []struct {
		want   string
		data   bool
		change func(wordTx)
	}{
		{"", false, func(wordTx) {}},
		{"state.value", true, func(tx wordTx) { tx.State.Value += "!" }},
		{"buckets.pages.value", true, func(tx wordTx) { pages.Put(tx, `a "last" [one]`, x) }},
		{"atomic.diary.Say", true, func(tx wordTx) { say.Send(tx, "b", x, actors.Atomic()) }},
		{"outcome", true, func(tx wordTx) { tx.Delete() }},
		{"sends.diary.Say", false, func(tx wordTx) { say.Send(tx, "b", x) }},
		{"sends.ringmaster-topic.Publish", false, func(tx wordTx) { actors.NewTopic[word]("news").Publish(tx, x) }},
		{"timers.Say", false, func(tx wordTx) { say.Schedule(tx, x, actors.In(time.Hour)) }},
		{"tasks.Mail", false, func(tx wordTx) { mail.Go(tx, x, say) }},
		{"events.google.protobuf.StringValue", false, func(tx wordTx) { tx.Emit(x) }},
		{"incomparable", false, func(tx wordTx) { pages.Get(tx, "other") }},
		{"incomparable", false, func(tx wordTx) { look.Ask(tx, "b", x).Get() }},
	} {
		c := compare(list[1], diary(func(tx wordTx) error {
			test.change(tx)
			return nil
		}))
		var got []string
		for _, d := range c.Differences {
			got = append(got, samples.Field(d))
		}
		if c.Incomparable != nil {
			got = append(got, "incomparable")
		}
		if strings.Join(got, " ") != test.want || c.ChangesData() != test.data {
			t.Errorf("got %q (%v), want %q, and %v for a change of data", got, c.Differences, test.want, test.data)
		}
	}
}

func TestRecordedStatesAreUpgraded(t *testing.T) {
	list, _, _ := sayAll(t, 1, "one", "two")
	shout := func(state word) error {
		state.Value = strings.ToUpper(state.GetValue())
		return nil
	}
	next := diary(func(tx wordTx) error { return shout(tx.State) }, actors.Version(2), actors.Upgrade(2, shout))
	if c := compare(list[1], next); c.Incomparable != nil || len(c.Differences) > 0 {
		t.Errorf("a release that uses its new format: %+v", c)
	}
	if c := compare(list[1], diary(unchanged, actors.Version(2), actors.Upgrade(2, shout))); !c.ChangesData() {
		t.Errorf("a release that still writes the old format: %+v", c)
	}
}

func TestFailuresAreCountedAndSampledBeyondTheShare(t *testing.T) {
	list, _, counts := sayAll(t, 0, append(slices.Repeat([]string{"word"}, 99), "last", "panic")...)
	want := [turnwatch.Outcomes]uint64{turnwatch.OK: 100, turnwatch.Panicked: 1}
	if got := counts.Turns(turnwatch.Send); got != want {
		t.Errorf("counted %v, want %v", got, want)
	}
	if len(list) != 21 {
		t.Fatalf("got %d samples, want the first 20 turns and the failure", len(list))
	}
	if r := compare(list[20], diary(unchanged)).Result; r.GetFailure() != "Say panicked: after last" || r.GetStack() == "" {
		t.Errorf("the failed turn ran again as %v", r)
	}
	if c := compare(list[0], diary(func(wordTx) error { return errors.New("no") })); len(c.Differences) != 1 {
		t.Errorf("a new failure: %+v", c)
	}
}

func TestFrozenReaderOnlyLosesSamples(t *testing.T) {
	list, left, counts := sayAll(t, 1, slices.Repeat([]string{strings.Repeat("x", 10_000)}, 200)...)
	if proto.Size(left) > 2<<20 || len(list)+int(left.GetDropped()) != 200 || counts.Turns(turnwatch.Send)[turnwatch.OK] != 200 {
		t.Errorf("%d samples have %d bytes, and %d were dropped", len(list), proto.Size(left), left.GetDropped())
	}
}

func TestHiddenMethodFailsOnlyClients(t *testing.T) {
	list, _, _ := sayAll(t, 1, "one")
	hidden := diary(unchanged, actors.Internal(say))
	if c := compare(list[0], hidden); !strings.Contains(c.Result.GetFailure(), "is internal") {
		t.Errorf("a call: %+v", c)
	}
	list[0].From = &messages.ActorName{Kind: "diary", Key: "b"}
	if c := compare(list[0], hidden); len(c.Differences) > 0 {
		t.Errorf("a send: %+v", c)
	}
}

func TestNewDeletionOfASubscriberIsADifference(t *testing.T) {
	list, _, _ := sayAll(t, 1, "one")
	counts, _ := proto.Marshal(&messages.RelationCounts{Own: 1})
	entry := &messages.BucketWrite{Bucket: protocol.CountsBucket, Key: []byte(protocol.CountsKey), Value: counts}
	known := list[0].GetBuckets()
	known.Entries = append(known.Entries, entry)
	c := compare(list[0], diary(func(tx wordTx) error {
		tx.Delete()
		return nil
	}))
	if c.Incomparable != nil || !c.ChangesData() {
		t.Errorf("got %+v, want another outcome", c)
	}
}

func TestStuckHandlerSparesOtherMethods(t *testing.T) {
	list, _, _ := sayAll(t, 1, "one")
	synctest.Test(t, func(t *testing.T) {
		program := samples.NewProgram([]*actors.Behavior{diary(func(wordTx) error {
			<-t.Context().Done()
			return nil
		})})
		defer program.Close()
		program.TimeLimit = time.Minute
		if c := program.Compare(list[0]); !strings.Contains(c.Result.GetFailure(), "did not return within") {
			t.Errorf("the first turn: %+v", c)
		}
		if c := program.Compare(list[0]); c.Incomparable == nil {
			t.Errorf("the second turn: %+v", c)
		}
		query := &messages.TurnSample{Kind: "diary", Key: "a", Method: "Look", Query: true}
		if c := program.Compare(query); c.Incomparable != nil || len(c.Differences) > 0 {
			t.Errorf("a query: %+v", c)
		}
	})
}
