package actorstest_test

import (
	"fmt"
	"os"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/ringmaster/ringmaster/actors/actorstest"
)

// TestWriteMaps is TestWriteRuns for runs with maps.
func TestWriteMaps(t *testing.T) {
	var lines []byte
	for _, id := range []string{"sent", "running", "stopping", "done"} {
		w := actorstest.New(t, (&payrolls{people: "edcba"}).behavior())
		must := func(_ any, err error) {
			if err != nil {
				t.Fatal(id, err)
			}
		}
		must(payroll.Start(t.Context(), w, id, nil))
		for range map[string]int{"running": 2, "stopping": 1, "done": 5}[id] {
			w.Settle()
			w.RunTask(w.Tasks()[0])
		}
		switch id {
		case "stopping":
			must(payroll.Cancel(t.Context(), w, id, nil))
		case "done":
			w.Settle()
		}
		line, err := protojson.Marshal(w.Dump())
		must(nil, err)
		lines = fmt.Appendf(lines, "%s\t%s\n", id, line)
	}
	if err := os.WriteFile(os.Getenv("MAPS"), lines, 0o644); err != nil {
		t.Fatal(err)
	}
}
