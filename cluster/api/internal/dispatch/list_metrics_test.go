package dispatch

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

func answerFrom(t *testing.T, index string) *messages.Reply {
	t.Helper()
	payload, err := proto.Marshal(&messages.FoundActors{Index: &messages.IndexStatus{Id: 7, Name: index, Ready: true}, Count: 3})
	if err != nil {
		t.Fatal(err)
	}
	return &messages.Reply{Code: actors.CodeOK, Payload: payload}
}

func TestOnlyDeclaredIndexesBecomeLabels(t *testing.T) {
	m := NewMetrics().listQuestions
	m.declare("user", []string{"country,age"})
	known := answerFrom(t, "country,age")
	for reply, want := range map[*messages.Reply]string{
		known:                               "country,age",
		answerFrom(t, "of a newer program"): unknownName,
		{Payload: known.GetPayload()[:5]}:   unknownName,
		{Code: actors.CodeUnavailable}:      unknownName,
	} {
		if got := m.kind("user").series(indexOf(false, reply)).index; got != want {
			t.Errorf("%v has the index %q, want %q", reply, got, want)
		}
	}
}

func TestCountingAQuestionAllocatesNothing(t *testing.T) {
	m := NewMetrics().listQuestions
	m.declare("user", []string{"email"})
	reply := answerFrom(t, "email")
	const runs = 100
	allocations := testing.AllocsPerRun(runs, func() {
		runningList{kind: m.kind("user"), started: time.Now()}.end(indexOf(false, reply), reply)
	})
	stats := m.stats()
	if allocations > 0 || len(stats) != 1 || stats[0].Method != "email" || stats[0].Results["ok"] != runs+1 {
		t.Errorf("%v allocations for each question, and the figures %+v", allocations, stats)
	}
}
