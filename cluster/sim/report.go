package sim

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/causes"
)

// report is the content of faults.json.
type report struct {
	Seed       uint64        `json:"seed"`
	Repeat     string        `json:"repeat"`
	Violations []string      `json:"violations"`
	Faults     []FaultRecord `json:"faults"`
}

// Write writes a report into a subdirectory of dir, whose path it returns: the seed, the
// command that repeats the run, the faults, a timeline, the full log, and the history of
// each actor that is not linearizable, as text and as an HTML page. If [Shrink] omitted
// requests, Write saves the rest, and Repeat names that file from then on.
func (r *Result) Write(dir string) (string, error) {
	path := filepath.Join(dir, fmt.Sprintf("seed-%d", r.Seed))
	if err := os.MkdirAll(path, 0o755); err != nil {
		return "", fmt.Errorf("make a directory for the report: %w", err)
	}
	if err := r.writeScript(filepath.Join(path, "requests.json")); err != nil {
		return "", fmt.Errorf("write the requests: %w", err)
	}
	faults, err := json.MarshalIndent(report{r.Seed, r.Repeat, r.Violations, r.Schedule}, "", "  ")
	if err != nil {
		return "", fmt.Errorf("encode the faults: %w", err)
	}
	events := r.events()
	files := map[string]string{
		"summary.txt": r.String() + "\n" + "repeat with: " + r.Repeat + "\n\n" +
			strings.Join(slices.Concat(r.Violations, r.ChangedBy()), "\n") + "\n",
		"faults.json":       string(faults) + "\n",
		"timeline.txt":      strings.Join(causes.Text(events), "\n") + "\n",
		"timeline.wide.txt": strings.Join(causes.Text(causes.Wide(events)), "\n") + "\n",
		"log.txt":           strings.Join(r.Log, "\n") + "\n",
	}
	if picture := r.Picture(); picture != "" {
		var page strings.Builder
		if err := r.page(events).Draw(&page); err != nil {
			return "", fmt.Errorf("draw the timeline: %w", err)
		}
		files[picture] = page.String()
	}
	if suspects := r.suspects(); len(suspects) > 0 {
		files[pictureName(suspects[0])+".txt"] = strings.Join(describeOps(r.historyOf(suspects[0])), "\n") + "\n"
	}
	for _, v := range r.verdicts {
		name := pictureName(v.Actor)
		files[name+".txt"] = verdictText(v, r.historyOf(v.Actor))
		if err := v.Draw(filepath.Join(path, name+"-orders.html")); err != nil {
			return "", fmt.Errorf("draw the history of %s: %w", v.Actor, err)
		}
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(path, name), []byte(text), 0o644); err != nil {
			return "", fmt.Errorf("write the report: %w", err)
		}
	}
	return path, nil
}

// page returns the content of [Result.Picture].
func (r *Result) page(events []*causes.Event) causes.Page {
	p := causes.Page{Run: fmt.Sprint("Seed ", r.Seed), Title: "The run failed", Violation: r.Violations[0], Events: events}
	if r.culprit != nil {
		p.Title = "The rule “" + r.violated[0] + "” does not hold"
		p.Violation = r.culprit.Text
		p.ChangedBy = r.ChangedBy()
	}
	return p
}

// Picture returns the name of the HTML page in that directory that shows the history of the
// first violation; empty if there is none.
func (r *Result) Picture() string {
	if r.OK() {
		return ""
	}
	if suspects := r.suspects(); len(suspects) > 0 {
		return pictureName(suspects[0]) + ".html"
	}
	return "failure.html"
}

// writeScript writes the requests of a shrunk run, and adds the file to the flags that repeat it.
func (r *Result) writeScript(path string) error {
	if r.cfg.script == nil {
		return nil
	}
	text, err := json.MarshalIndent(r.cfg.script, "", "  ")
	if err != nil {
		return err
	}
	if err := os.WriteFile(path, append(text, '\n'), 0o644); err != nil {
		return err
	}
	r.cfg.Requests = path
	r.Repeat = r.cfg.repeat()
	return nil
}

// verdictText lists the operations on an actor, the unexplained ones first.
func verdictText(v consistency.Verdict, ops []*consistency.Op) string {
	all := strings.Join(describeOps(ops), "\n") + "\n"
	last, odd := v.Stuck(ops)
	if last != nil {
		odd = append([]*consistency.Op{last}, odd...)
	}
	return "The longest valid order ends with the first of these operations; the others do not fit:\n" +
		strings.Join(describeOps(odd), "\n") + "\n\nAll operations:\n" + all
}

// pictureName returns KIND-KEY, as far as a file name can have it.
func pictureName(actor actors.ActorID) string { return causes.FileName(actor.Kind + "-" + actor.Key) }
