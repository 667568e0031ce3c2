package actorstest_test

import (
	"fmt"
	"os"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/ringmaster/ringmaster/actors/actorstest"
)

// TestWriteRuns writes one line for each run: its ID, a tab, and all that its World stores.
func TestWriteRuns(t *testing.T) {
	var lines []byte
	for _, id := range []string{
		"task", "call", "child", "sleep", "signal", "undecided race", "decided race", "lost race", "long",
		"mismatch", "panic", "too large", "overdue", "failed", "canceled",
	} {
		p := &errands{broken: id == "panic" || id == "failed" || id == "canceled"}
		w := actorstest.New(t, p.behaviors()...)
		must := func(_ any, err error) {
			if err != nil {
				t.Fatal(id, err)
			}
		}
		runTask := func() { w.RunTask(w.Tasks()[0]) }
		must(errand.Start(t.Context(), w, id, nil))
		runTask()
		switch id {
		case "child":
			w.Deliver()
			runTask()
		case "decided race":
			must(errandAnswer.Call(t.Context(), w, id, nil))
		case "lost race":
			w.Downtime(time.Hour)
			w.Advance(0)
		case "long":
			w.Advance(35 * time.Second)
		case "mismatch":
			p.broken = true
			w.Advance(time.Hour)
		case "overdue":
			w.Downtime(31 * day)
			w.Advance(0)
		case "failed":
			runTask()
			runTask()
		case "canceled":
			must(errand.Cancel(t.Context(), w, id, nil))
		}
		line, err := protojson.Marshal(w.Dump())
		must(nil, err)
		lines = fmt.Appendf(lines, "%s\t%s\n", id, line)
	}
	if err := os.WriteFile(os.Getenv("RUNS"), lines, 0o644); err != nil {
		t.Fatal(err)
	}
}
