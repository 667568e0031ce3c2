package actorstest

import (
	"log/slog"
	"os"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/rundebug"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Replay runs a workflow's function against a file from 'ringmaster workflow save' or Workflow.Save, and returns
// how far it gets. Steps return their recorded results; no task or call runs, and there is no time limit. The
// function's logger writes to the test's log.
//
// The test fails if the file is unreadable, or if the run would be parked: for example, if the function does not fit the
// recorded steps, or panics. Another result than the recorded one does not fail it; check the report's field Same.
func Replay(t testing.TB, workflow *actors.Behavior, file string) *runpb.ReplayReport {
	t.Helper()
	f, err := os.Open(file)
	if err != nil {
		t.Fatalf("actorstest: %v", err)
	}
	defer f.Close()
	log := slog.New(slog.NewTextHandler(testLog{t}, &slog.HandlerOptions{Level: slog.LevelDebug}))
	report, err := rundebug.Replay(f, []*actors.Behavior{workflow}, log)
	if err != nil {
		t.Fatalf("actorstest: %s: %v", file, err)
	}
	if p := report.GetParked(); p != nil {
		t.Fatalf("actorstest: %s: %s: %s\n%s", file, rundebug.Verdict(report), p.GetReason(), p.GetStack())
	}
	t.Logf("%s: %s", file, rundebug.Verdict(report))
	return report
}
