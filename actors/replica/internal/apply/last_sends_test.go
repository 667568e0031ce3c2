package apply

import (
	"bytes"
	"math"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

func sends(offset uint32, to, sequence uint64) *turn {
	return &turn{Offset: offset, Sends: []*messages.Send{{Partition: to, Sequence: sequence}}}
}

func TestAppliedRowHasTheNewestNumberOfEachStream(t *testing.T) {
	for offset := range uint32(2) {
		atAnyPace(t, func(f *fixture) {
			f.commit(sends(offset, 9, 1), sends(offset, 2, 1), sends(offset, 5, 1))
			f.flush()
			before := f.Base
			f.Reset(f.Base)
			f.commit(sends(offset, 5, 2), sends(offset, 7, 1), sends(offset, 5, 3), sends(offset, 1, 1))
			f.flush()
			f.commit(&turn{Offset: offset, State: whole("no send")})
			f.flush()
			const want = "[{1 1} {2 1} {5 3} {7 1} {9 1}]"
			pt := f.partitions[offset]
			f.check("the new row", want, lastSendsOf(must(rows.PartOf(f.Base, int(offset)))))
			f.check("the old row", "[{2 1} {5 1} {9 1}]", lastSendsOf(must(rows.PartOf(before, int(offset)))))
			f.check("a row of its own", want, lastSendsOf(pt.Standalone(f.Base)))
			f.check("known and unknown streams", "3,0,0", pt.LastSend(5), pt.LastSend(6), pt.LastSend(10))
			f.check("unused memory", "0", cap(pt.lastSends)-len(pt.lastSends))
		})
	}
}

func TestRestoreLowersNoNumber(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.commit(sends(0, 7, 9), sends(0, 8, 1))
		restored := lastSends{{7, 6}, {8, 1}}
		f.restore(backupOf(&messages.AppliedRow{LastSends: restored.messages()}, sampleRows()...)...)
		f.flush()
		f.check("the numbers", "[{7 9} {8 1}]", f.pt.lastSends)
		f.check("the receivers", "[7 8],true,false", slices.Collect(f.pt.SentTo), f.pt.HasSent(), f.partitions[1].HasSent())
	})
}

func TestFirstPartitionHasTheGroupsNewRow(t *testing.T) {
	f := newFixture(t)
	f.commit(sends(1, 7, 1))
	f.flush()
	f.check("the same row", "true", f.pt.Base == f.Base)
}

func TestAppliedRowKeepsUnknownFields(t *testing.T) {
	row := &messages.AppliedRow{}
	row.ProtoReflect().SetUnknown([]byte{0xf8, 0x7f, 1})
	if got := cloneApplied(row); !proto.Equal(got, row) {
		t.Errorf("the copy is %v", got)
	}
}

func TestLastSendsAreEncodedAsProtobufDoes(t *testing.T) {
	list := lastSends{{0, 0}, {1, 1 << 50}, {300, 0}, {math.MaxUint64, math.MaxUint64}}
	for _, base := range []*messages.AppliedRow{{}, {Turns: 1, Events: 1}} {
		for name, part := range testkit.SetEachField(base) {
			part.LastSends = nil
			whole := proto.CloneOf(part)
			whole.LastSends = list.messages()
			want := encoded(whole)
			if got := list.encodeIn(part); !bytes.Equal(got, want) {
				t.Errorf("%s: got %x, want %x", name, got, want)
			}
		}
	}
}

func TestWriteAllocatesNothingForEachStream(t *testing.T) {
	allocations := func(streams uint64) float64 {
		f := newFixture(t)
		for to := range streams {
			f.commit(sends(0, to, 1), sends(1, to, 1))
		}
		f.flush()
		return testing.AllocsPerRun(10, func() {
			f.commit(sends(0, 0, f.Applied), sends(1, 0, f.Applied))
			f.Build(1)
			f.Written(f.Applied)
		})
	}
	// The pool of spare changes makes the count vary a little.
	few := allocations(10)
	if many := allocations(1000); many > few+50 {
		t.Errorf("a write allocates %v times with 10 streams, and %v times with 1,000", few, many)
	}
}

func TestLargeAppliedRowIsWrittenLessOften(t *testing.T) {
	writes := func(streams int) (count int) {
		f := newFixture(t)
		f.partitions[1].lastSends = make(lastSends, streams)
		for f.env.Tick = 1; f.env.Tick <= 4*f.limits.BusyFlushTicks; f.env.Tick++ {
			if f.Waiting() == 0 {
				f.commit(&turn{})
			}
			if f.FlushDue(0) {
				count += len(f.flush())
			}
		}
		return count
	}
	f := newFixture(t)
	f.check("writes with few and with many streams", "10,3", writes(1000), writes(100_000))
}
