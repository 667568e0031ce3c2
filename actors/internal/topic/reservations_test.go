package topic

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A rehearsal or an undo would otherwise take the turn for one that the program has changed.
func TestSampleRepeatsWithOrWithoutItsReservation(t *testing.T) {
	b := actors.Define("toy", actors.On(hear, func(tx *actors.Tx[note], m note) (note, error) {
		actors.NewTopic[note]("news").Subscribe(tx, hear)
		hear.Send(tx, "author", m, actors.Atomic())
		return nil, nil
	}))
	for code, atomicSends := range map[messages.Code]int{actors.CodeOK: 1, actors.CodeNotFound: 2} {
		a, err := b.Activate(actors.ActorID{Kind: "toy", Key: "fan"}, actors.Stored{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		a.SetHost(&library.Host{Reserves: true})
		method, _ := b.Method(hear.Name())
		in := actors.Input{Method: method, Now: start, Seed: 7}
		_, err = a.Command(in)
		asks := protocol.Unanswered(err)
		if len(asks) != 1 || !asks[0].Reserves() {
			t.Fatalf("got %v, want an ask for a reservation", err)
		}
		asks[0].Reply = &messages.Reply{Code: code}
		in.Answers = in.Answers.With(asks)
		recording := &library.Recording{Chosen: true}
		if e, err := a.Record(in, recording); err != nil || len(e.Atomic) != atomicSends {
			t.Fatalf("%v: got the atomic sends %v and the error %v, want %d sends", code, e.Atomic, err, atomicSends)
		}
		got, _, err := b.Repeat(recording.Sample, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		want := recording.Sample.GetResult()
		got.State = want.GetState()
		if !proto.Equal(got, want) {
			t.Errorf("%v: got %v, want %v", code, got, want)
		}
	}
}
