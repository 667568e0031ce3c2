package record

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

func open(t *testing.T) (path string, w *Writer, read func() []Event) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "record")
	w, err := NewWriter(path, func(err error) { t.Error(err) })
	if err != nil {
		t.Fatal(err)
	}
	r, err := NewReader(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = w.Close()
		_ = r.Close()
	})
	return path, w, func() (events []Event) {
		n, err := r.Unread()
		if err == nil {
			err = r.Read(n, func(e Event, _ time.Time) { events = append(events, e) })
		}
		if err != nil {
			t.Fatal(err)
		}
		return events
	}
}

func TestEventsAreReadAsWritten(t *testing.T) {
	_, w, read := open(t)
	id, awkward := actors.ActorID{Kind: "k", Key: "a"}, []byte(delimiter+escape+"1"+escape+"0"+escape+delimiter)
	task := actors.TaskInfo{ID: "u", Actor: id, Name: "n", Label: "l", Attempt: 2}
	events := []Event{
		&Entry{Node: 1, Partition: 2, Index: 3, Term: 4, Data: bytes.Repeat(awkward, chunkBytes/4)},
		&Execution{
			Actor: id, Method: "M", Before: []byte("b"), After: awkward,
			Reply: []byte("r"), Failure: &Failure{actors.CodeInvalid, "f", true, "g", "m"}, Input: actors.Input{
				Payload: []byte("q"), Now: time.Unix(5, 6), Seed: 1 << 63, From: id, CorrelationID: "c", Caller: "ann", Task: &task,
			},
		},
		&Attempt{Task: task, Ended: true, Payload: []byte("p"), Error: "e"},
		&Call{ID: 1, Client: -2, Actor: id, Method: "M", Payload: []byte("p"), Caller: "ann", Live: true, Index: 3},
		&Answer{ID: 1, Acked: true, Refused: true, Reply: []byte("r"), Index: 2, Session: []byte("s"), Code: 9, Error: "e"},
	}
	for _, e := range events {
		w.Write(e)
	}
	if got := read(); !reflect.DeepEqual(got, events) {
		t.Errorf("read %d events, which differ from the %d written ones", len(got), len(events))
	}
	rejection := &messages.Rejection{Code: "no"}
	w.Write(&Answer{Rejection: rejection})
	if got := read(); len(got) != 1 || !proto.Equal(got[0].(*Answer).Rejection, rejection) {
		t.Errorf("read %v", got)
	}
}

// A killed process leaves the start of an event. A slow one completes it later.
func TestIncompleteEvents(t *testing.T) {
	path, w, read := open(t)
	w.Write(&Entry{Index: 1, Data: []byte("data" + delimiter)})
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	read()
	for n := range len(whole) - 1 {
		_, _ = w.file.Write(whole[:n])
		w.Write(&Entry{Index: 2})
		if got := read(); len(got) != 1 || got[0].(*Entry).Index != 2 {
			t.Fatalf("after %d bytes of a killed process, read %v", n, got)
		}
		_, _ = w.file.Write(whole[:n])
		early := read()
		_, _ = w.file.Write(whole[n:])
		if got := read(); len(early) != 0 || len(got) != 1 || got[0].(*Entry).Index != 1 {
			t.Fatalf("after %d bytes of a slow process, read %v, then %v", n, early, got)
		}
	}
}
