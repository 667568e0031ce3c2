package life

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// unusedEffects are the fields of actors.Effects that no turn of the application sets.
var unusedEffects = map[string]string{
	"Stale":           "it needs a race between a timer and its cancellation, and stores nothing",
	"Version":         "it needs a state of an earlier release, as after the action 'migrate'",
	"DependsOnCaller": "it only selects which live queries share a reply",
	"DependsOnTime":   "it only makes a live query run again",
	"Sample":          "only nodes set it; the action 'undo a release' needs it",
	"Spans":           "traces are not stored",
}

func TestApplicationHasEveryEffect(t *testing.T) {
	seen := map[string]bool{}
	var behaviors []*actors.Behavior
	for _, b := range (app.Release{Schema: 1}).Behaviors() {
		behaviors = append(behaviors, b.Observed(func(e *actors.Execution) {
			for field, value := range reflect.ValueOf(e.Effects).Fields() {
				seen[field.Name] = seen[field.Name] || !value.IsZero()
			}
		}))
	}
	w := actorstest.New(t, behaviors...)
	job := &pb.Job{Id: "job", Amount: 1, Text: "text", Accounts: []string{"ben", "cat"}}
	commands := []app.Command{
		app.Pay, app.Confirm, app.Announce, app.Remind, app.Charge, app.Describe, app.Apply, app.Forget, app.Close, app.Greet,
	}
	for _, command := range commands {
		if _, err := command.Call(t.Context(), w, "ann", job); err != nil && refused(err) != nil {
			t.Fatal(err)
		}
	}
	if _, err := app.Order.Start(t.Context(), w, "order", job); err != nil {
		t.Fatal(err)
	}
	if _, err := app.Approve.Call(t.Context(), w, "order", job); err != nil {
		t.Fatal(err)
	}
	for range 10 {
		w.Settle()
		for _, task := range w.Tasks() {
			if task.Name == "Quote" || task.Name == "Collect" {
				w.RunTask(task)
			}
		}
		w.Advance(time.Second)
	}
	for field := range reflect.TypeFor[actors.Effects]().Fields() {
		if excused := unusedEffects[field.Name] != ""; seen[field.Name] == excused {
			t.Errorf("the effect %s is used: %t, and listed as unused: %t", field.Name, seen[field.Name], excused)
		}
	}
}

// rowFeatures names a feature that writes each type of row.
var rowFeatures = map[string]string{
	"rowActor":      "command",
	"rowBucket":     "command",
	"rowSession":    "command",
	"rowReply":      "large reply",
	"rowIndex":      "index",
	"rowIndexEntry": "index",
	"rowTimer":      "timer",
	"rowDue":        "timer",
	"rowSend":       "send with a reply",
	"rowPrepared":   "transaction",
	"rowTask":       "task",
	"rowEvent":      "watch",
	"rowChange":     "change feed",
}

func TestEveryRowHasAFeature(t *testing.T) {
	source, err := os.ReadFile(filepath.Join(testkit.Root, "actors", "replica", "rows", "keys.go"))
	if err != nil {
		t.Fatal(err)
	}
	names := map[string]bool{}
	for _, f := range features {
		names[f.name] = true
	}
	rows := regexp.MustCompile(`(?m)^\t(row[A-Z]\w*) += `).FindAllSubmatch(source, -1)
	for _, row := range rows {
		if !names[rowFeatures[string(row[1])]] {
			t.Errorf("no feature writes %s", row[1])
		}
	}
	if len(rows) != len(rowFeatures) {
		t.Errorf("found %d types of rows, but %d are listed", len(rows), len(rowFeatures))
	}
}
