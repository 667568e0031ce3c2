package outbox

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/history"
	"github.com/ringmaster/ringmaster/messages"
)

// storedStreams returns an applied row with streams to the partitions from 1 on.
func storedStreams(count, newest uint64) *messages.AppliedRow {
	row := &messages.AppliedRow{}
	for to := range count {
		row.LastSends = append(row.LastSends, &messages.Delivered{Partition: to + 1, Sequence: newest})
	}
	return row
}

// forgetfulMaster returns an outbox that has no memory to spare for numbers.
func forgetfulMaster(base *messages.AppliedRow) *Outbox {
	o := newMaster(ring.Level5, base)
	o.env.Cfg.Store = memstore.New()
	o.env.Groups.Add(o.env.Cfg.Limits.SendBytes)
	return o
}

// writeNumber applies a send to the receiver, and writes the rows.
func (o *Outbox) writeNumber(t *testing.T, sequence uint64) {
	t.Helper()
	data, err := proto.Marshal(&messages.Entry{
		Term: 1, Turns: []*messages.Turn{{Sends: []*messages.Send{{Partition: receiver, Sequence: sequence}}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	o.state.Applied++
	o.state.Add(1, data, nil)
	o.state.Build(1)
	o.state.Written(o.state.Applied)
}

// remembersAfterOtherSend reports whether the receiver's numbers are still in memory after a send of another stream.
func (o *Outbox) remembersAfterOtherSend() bool {
	o.env.Cfg.PartitionOf = func(string, string) uint64 { return receiver + 1 }
	o.Number(0, []*messages.Send{{}})
	o.env.Cfg.PartitionOf = func(string, string) uint64 { return receiver }
	_, known := o.numbers[streamID{0, receiver}]
	return known
}

func TestNewMasterLoadsOnlyTheNumbersThatItUses(t *testing.T) {
	o := newMaster(ring.Level4, storedStreams(1000, 7))
	o.env.Cfg.Store = memstore.New()
	if err := o.Load(); err != nil || o.env.Sends.Load() != 0 {
		t.Errorf("the load takes %d bytes, and ends with the error %v", o.env.Sends.Load(), err)
	}
	if got := o.commitSend(); got != 8 || len(o.numbers) != 1 {
		t.Errorf("send %d follows the stored number 7, and %d streams have numbers", got, len(o.numbers))
	}
}

func TestNumbersAreForgottenOnceWrittenAndDelivered(t *testing.T) {
	o := forgetfulMaster(&messages.AppliedRow{})
	first := o.commitSend()
	o.writeNumber(t, first)
	if !o.remembersAfterOtherSend() {
		t.Error("the number of an undelivered send is forgotten")
	}
	second := o.commitSend()
	o.answerAll(messages.Code_CODE_OK)
	if !o.remembersAfterOtherSend() {
		t.Error("an unwritten number is forgotten")
	}
	o.writeNumber(t, second)
	if o.remembersAfterOtherSend() || o.env.Sends.Load() != numbersBytes {
		t.Errorf("the numbers take %d bytes, want those of one stream", o.env.Sends.Load())
	}
	if third := o.commitSend(); second != first+1 || third != second+1 {
		t.Errorf("got the numbers %d, %d and %d", first, second, third)
	}
}

func TestStreamThatLeadsTheClockSkipsOnce(t *testing.T) {
	o := forgetfulMaster(storedStreams(receiver, history.Skip(0, 2e18)))
	first := o.commitSend()
	o.answerAll(messages.Code_CODE_OK)
	o.writeNumber(t, first)
	o.remembersAfterOtherSend()
	if second := o.commitSend(); second != first+1 {
		t.Errorf("send %d follows send %d", second, first)
	}
}

func TestStreamThatKeepsItsNumbersDelaysNoOther(t *testing.T) {
	o := forgetfulMaster(&messages.AppliedRow{})
	o.remembersAfterOtherSend() // that send is never written
	sequence := o.commitSend()
	o.answerAll(messages.Code_CODE_OK)
	o.writeNumber(t, sequence)
	if o.remembersAfterOtherSend() || len(o.numbered) != 1 {
		t.Errorf("the streams %v are listed, want only the other one", o.numbered)
	}
}

func TestNoGapBehindStoredSendsThatTheSearchHasNotFound(t *testing.T) {
	base := storedStreams(receiver, 7)
	base.RecoveredIndex = 1
	o := newMaster(ring.Level4, base)
	store := memstore.New()
	store.Edit(rows.PutMessage(rows.SendKey(o.state.Partitions()[0].Space, receiver, 7), &messages.Send{Partition: receiver, Sequence: 7}))
	o.env.Cfg.Store = store
	o.env.Cfg.Limits.ScanRows = 0
	if err := o.Load(); err != nil || o.Count() > 0 {
		t.Fatalf("the load has found %d sends, with the error %v", o.Count(), err)
	}
	if got := o.commitSend(); got != 8 {
		t.Errorf("send %d follows the stored send 7", got)
	}
}
