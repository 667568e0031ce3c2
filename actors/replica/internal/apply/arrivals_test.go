package apply

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func stream(source uint64) string { return string(rows.SendSession(source)) }

// countingStore counts the reads of single rows.
type countingStore struct {
	rows.Store
	gets int
}

func (s *countingStore) Get(key []byte) ([]byte, bool, error) {
	s.gets++
	return s.Store.Get(key)
}

func (f *fixture) countGets() *countingStore {
	s := &countingStore{Store: f.disk}
	f.env.Cfg.Store = s
	return s
}

// randomAnswer returns a turn of one of a few streams, or an erasure. newest has the streams' numbers.
func randomAnswer(rng *rand.Rand, newest map[uint64]uint64) *turn {
	key := []string{alice.Key, bob.Key}[rng.IntN(2)]
	if rng.IntN(30) == 0 {
		t := erasure()
		t.Key = key
		return t
	}
	source := 1 + rng.Uint64N(4)<<8
	newest[source]++
	lead := []uint64{0, 0, 1, 2, 2 * arrivalLead}[rng.IntN(5)]
	t := answered(key, stream(source), newest[source], newest[source]-min(lead, newest[source]))
	t.Digest = rng.Uint64N(3)
	t.SoleAnswer = lead == 0 && rng.IntN(4) > 0
	switch rng.IntN(30) {
	case 0, 1:
		t.Rejection = &messages.Rejection{Message: "no"}
	case 2:
		t.Fenced = true
	case 3:
		t.Content = 1
	case 4:
		t.Request.LowWater += 3 // the mark has passed the send while it ran
	}
	return t
}

// ordinaryName turns the name of a stream's session into one of atomic sends. It never expires either, but has no arrivals.
func ordinaryName(stream []byte) []byte {
	return append([]byte(protocol.AtomicSessionPrefix), stream[4:]...)
}

func TestArrivalsLeaveTheUsualRows(t *testing.T) {
	for seed := range uint64(50) {
		rng := rand.New(rand.NewPCG(seed, 0))
		newest := map[uint64]uint64{}
		f := newFixture(t)
		ordinary := newFixture(t)
		for range 100 {
			turn := randomAnswer(rng, newest)
			f.commit(turn)
			if id := turn.GetRequest(); id != nil {
				id.Client = ordinaryName(id.GetClient())
			}
			ordinary.commit(turn)
			if rng.IntN(40) == 0 {
				f.time += sessionSweep
				ordinary.time = f.time
			}
			if rng.IntN(20) == 0 {
				f.flush()
			}
		}
		f.flush()
		ordinary.flush()
		got := map[string][]byte{}
		for key, value := range f.disk.All() {
			got[string(rows.SessionKey(f.pt.Space, string(ordinaryName(rows.RelativeKey([]byte(key))[1:]))))] = value
		}
		if want := maps.Collect(ordinary.disk.All()); len(got) != len(newest) || !maps.EqualFunc(got, want, bytes.Equal) {
			t.Fatalf("seed %d: got %x, want %x", seed, got, want)
		}
	}
}

func TestArrivalIsEncodedAsProtobufDoes(t *testing.T) {
	const most = math.MaxUint64
	var m arrivalMemory
	for _, a := range []arrival{
		{sequence: 1, lowWater: 1, actor: noActor},
		{sequence: most, lowWater: most, digest: most, index: most, time: math.MaxInt64, actor: math.MaxUint32},
	} {
		want := encoded(&messages.SessionRow{Touched: a.time, LowWater: a.lowWater, Answers: []*messages.Answer{
			{Sequence: a.sequence, Digest: a.digest, Index: a.index, Actor: a.actor},
		}})
		if got := m.row(&a); !bytes.Equal(got, want) || len(got) > arrivalRowMax {
			t.Errorf("got %x, want %x", got, want)
		}
	}
}

func TestStreamThatEndsWithASoleAnswerIsNotRead(t *testing.T) {
	f := newFixture(t)
	store := f.countGets()
	f.commit(answered("a", stream(7), 3, 2), sole("a", stream(7), 4))
	f.flush()
	f.check("reads", "0", store.gets)
	f.check("the session", "from 4 4=", f.session(stream(7)))
}

func TestUnusualSoleAnswersOfAStreamHaveTheUsualRow(t *testing.T) {
	for name, change := range map[string]func(*turn){
		"no mark":     func(t *turn) { t.Request.LowWater = 0 },
		"passed mark": func(t *turn) { t.Request.LowWater = 9 },
	} {
		f := newFixture(t)
		for _, client := range []string{stream(7), string(ordinaryName(rows.SendSession(7)))} {
			turn := sole("a", client, 1)
			change(turn)
			f.commit(turn)
		}
		list := stored[*messages.SessionRow](f)
		f.check(name, fmt.Sprint(list[0].GetLowWater(), ",", len(list[0].GetAnswers())), list[1].GetLowWater(), len(list[1].GetAnswers()))
	}
}

func TestArrivalsOfAStreamKeepTheirOrder(t *testing.T) {
	f := newFixture(t)
	for i := range uint64(300) {
		f.commit(sole("a", stream(2-i%3), 1+i/3))
	}
	for source := range uint64(3) {
		f.check("the session", "from 100 100=", f.session(stream(source)))
	}
}

func TestSoleArrivalReplacesItsSession(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		// No master would mark this turn. The loss of answer 9 shows that the row was not read.
		f.commit(answered("a", stream(7), 9, 1), sole("a", stream(7), 2), answered("a", stream(7), 3, 2))
		f.check("the session", "from 2 2= 3=", f.session(stream(7)))
	})
}

func TestSoleArrivalMendsADamagedSession(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.disk.Edit(rows.Op{Kind: rows.Lose, Key: rows.SessionKey(f.pt.Space, stream(7))})
		f.commit(answered("a", stream(7), 1, 0), sole("a", stream(7), 2), answered("a", stream(7), 3, 2))
		f.check("the session", "from 2 2= 3=", f.session(stream(7)))
	})
}

func TestArrivalOfAnOlderMasterHasATagOnlyIfItIsSole(t *testing.T) {
	f := newFixture(t)
	b := NewBatch(f.env, f.Base)
	b.Add(1, &entry{Turns: []*turn{answered("a", stream(1), 1, 1), sole("a", stream(2), 1), answered("a", stream(3), 1, 0)}})
	_, ops := b.Finish()
	f.disk.Edit(ops...)
	tag := func(source uint64) uint32 { return must(f.pt.StoredSession(stream(source))).Answers.Get(1).Actor }
	f.check("unknown actors", "true,false,true", tag(1) == unknownActor, tag(2) == unknownActor, tag(3) == unknownActor)
}

func TestArrivalsCountAsUnwritten(t *testing.T) {
	f := newFixture(t)
	b := NewBatch(f.env, f.Base)
	b.Add(1, &entry{Turns: []*turn{sole("a", stream(1), 1), sole("a", stream(1), 2), sole("a", stream(1), 3)}})
	f.check("listed", "3", b.Patched()/arrivalBytes)
	b.changes.of(0).settleArrivals()
	f.check("settled", "true", b.Patched() == sessionOverhead+len(b.changes.of(0).soleAnswers[stream(1)]))
}

func TestArrivalsAllocateNothingForEachStream(t *testing.T) {
	const streams = 1000
	f := newFixture(t)
	e := &entry{}
	for source := range uint64(streams) {
		e.Turns = append(e.Turns, sole("a", stream(source), 1))
	}
	got := testing.AllocsPerRun(3, func() {
		b := NewBatch(f.env, f.Base)
		b.Add(1, e)
		b.Finish()
	})
	if got > streams/10 {
		t.Errorf("%d streams cost %v allocations", streams, got)
	}
}

func TestNewStreamsPayForAFilter(t *testing.T) {
	f := newFixture(t)
	f.commit(sole("a", stream(1), 1))
	pending := f.Build(1)
	for range 2 * missesMin {
		f.MissedStream(f.pt)
	}
	f.disk.Edit(pending...)
	f.Written(f.Applied)
	store := f.countGets()
	for source := range uint64(100) {
		if must(f.pt.StoredSession(stream(source+2))) == nil {
			f.MissedStream(f.pt)
		}
	}
	f.check("reads for new streams", "4", store.gets)
	f.commit(sole("a", stream(2), 1))
	f.check("stored streams", "from 1 1=,from 1 1=", f.session(stream(1)), f.session(stream(2)))
}
