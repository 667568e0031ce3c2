package rehearsal_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/cmd/internal/rehearsal"
	pb "github.com/ringmaster/ringmaster/cmd/internal/rehearsal/testdata/hotelpb"
	"github.com/ringmaster/ringmaster/messages"
)

// TestReleases compares releases of a program with one backup of a real node.
func TestReleases(t *testing.T) {
	from := hotelBackup(t)
	t.Run("fields", func(t *testing.T) { testFields(t, from) })
	t.Run("fields without a description", func(t *testing.T) { testUndescribedFields(t, from) })
	t.Run("workflows", func(t *testing.T) { testWorkflows(t, from) })
	t.Run("workflows that already lack something", func(t *testing.T) { testLostBefore(t, from) })
	t.Run("removals", func(t *testing.T) { testRemovals(t, from) })
	t.Run("rollback", func(t *testing.T) { testRollback(t, from) })
	t.Run("rollback of fields", func(t *testing.T) { testFieldRollback(t, from) })
	t.Run("descriptions", func(t *testing.T) { testDescriptions(t, from) })
}

func rehearseHotel(t *testing.T, from backup.Source, h hotel, checks ...rehearsal.Check) *rehearsal.Report {
	t.Helper()
	report, err := rehearsal.Run(t.Context(), rehearsal.Config{Backup: from, Behaviors: h.behaviors()}.With(checks))
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// findingLines returns the new findings of a check, as "severity kind/subject actors [examples]: text".
func findingLines(r *rehearsal.Report, check string) (lines []string) {
	for _, f := range r.Findings {
		if f.Check != check || f.AlreadyFailing {
			continue
		}
		var keys []string
		for _, e := range f.Examples {
			keys = append(keys, e.Key)
		}
		lines = append(lines, fmt.Sprintf("%s %s/%s %d %v: %s %s", f.Severity, f.Kind, f.Subject, f.Actors, keys, f.Text, f.Advice))
	}
	return lines
}

// wantLines compares lines with patterns, in which " ... " stands for any text, as does the end.
func wantLines(t *testing.T, got, want []string) {
	t.Helper()
	matches := func(line, pattern string) bool {
		parts := strings.Split(pattern, " ... ")
		line, ok := strings.CutPrefix(line, parts[0])
		for i := 1; ok && i < len(parts); i++ {
			_, line, ok = strings.Cut(line, parts[i])
		}
		return ok
	}
	if !slices.EqualFunc(got, want, matches) {
		t.Errorf("got\n\t%s\nwant\n\t%s", strings.Join(got, "\n\t"), strings.Join(want, "\n\t"))
	}
}

// withManifest is a backup with an edited manifest.
type withManifest struct {
	backup.Source
	manifest *messages.BackupManifest
}

func (w withManifest) Manifest() *messages.BackupManifest { return w.manifest }

func editManifest(from backup.Source, edit func(*messages.BackupManifest)) backup.Source {
	m := proto.CloneOf(from.Manifest())
	edit(m)
	return withManifest{from, m}
}

func withStep(name string) func(*workflow.Run, *pb.Trip) {
	return func(r *workflow.Run, _ *pb.Trip) { r.Sleep(name, time.Minute) }
}

type workflowCase struct {
	name    string
	release hotel
	counts  rehearsal.RunCounts
	want    []string
}

func workflowCases() []workflowCase {
	const night = "night %d"
	inserted := bookingSteps{night: night, before: withStep("screen")}.run
	// The audit's run is open, too. The booking "panic" is parked from the start.
	unchanged := rehearsal.RunCounts{Open: 8, StayParked: 1}
	return []workflowCase{
		{"no change", hotel{}, unchanged, nil},
		{"a step that no run has reached", hotel{book: bookingSteps{night: night, after: withStep("survey")}.run}, unchanged, nil},
		{
			"a new version", hotel{
				book: inserted, booking: []actors.Option{workflow.Version(2), workflow.KeepVersion(1, firstBooking.run)},
			}, unchanged, nil,
		},
		{
			"a fix for the parked run",
			hotel{book: bookingSteps{night: night, fixed: true}.run},
			rehearsal.RunCounts{Open: 8, Resuming: 1},
			nil,
		},
		{"an inserted step", hotel{book: inserted}, rehearsal.RunCounts{Open: 8, Parking: 6, StayParked: 1}, []string{
			`breaks booking/hold 6 [audited final one]: These runs would be parked at step "hold", ` +
				`because the function does not fit their journals. ... workflow.Version`,
		}},
		{
			"a renamed step in a loop",
			hotel{book: bookingSteps{night: "last night %d"}.run},
			rehearsal.RunCounts{Open: 8, Parking: 4, StayParked: 1},
			[]string{
				`breaks booking/night * 4 [final one three]: These runs would be parked at step "night *"`,
			},
		},
		{
			"a version without the old one",
			hotel{booking: []actors.Option{workflow.Version(2)}},
			rehearsal.RunCounts{Open: 8, Parking: 6, StayParked: 1},
			[]string{
				`breaks booking/arrival 4 [final one three]: ... the program lacks their version 1. ... KeepVersion(1,`,
				`breaks booking/audit 1 [audited]`,
				`breaks booking/hold 1 [stuck]`,
			},
		},
		{
			"a panic",
			hotel{book: bookingSteps{night: night, before: func(_ *workflow.Run, trip *pb.Trip) { _ = 6 / trip.GetDays() }}.run},
			rehearsal.RunCounts{Open: 8, Parking: 2, StayParked: 1},
			[]string{
				`breaks booking/ 2 [audited stuck]: These runs would be parked before their first step, because the function panics.`,
			},
		},
		{"a result of another type", hotel{book: func(r *workflow.Run, trip *pb.Trip) (*pb.Invoice, error) {
			if trip.GetMode() != "one" {
				return firstBooking.run(r, trip)
			}
			workflow.Call(r, "hold", roomHold, "1", nil)
			// The text "ok" is not a valid message.
			_, err := workflow.Task(r, "night 1", actors.NewTask[*pb.Payment, *pb.Folio]("booking", "Charge"), nil).Get()
			return nil, err
		}}, rehearsal.RunCounts{Open: 8, Parking: 1, StayParked: 1}, []string{
			`breaks booking/night 1 1 [one]: These runs would be parked at step "night 1", because a stored message does not decode.`,
		}},
		{"a lost task of a compensation", hotel{without: "Refund"}, unchanged, []string{
			`breaks booking/night * 3 [one three two]: Step "night *" of these runs cannot be undone, ` +
				`because the program lacks the task Refund.`,
		}},
		{"a lost command of a compensation", hotel{without: "Release"}, unchanged, []string{
			`breaks booking/hold 5 [audited one stuck]: ... lacks the command room.Release.`,
		}},
		{"a lost child", hotel{without: "audit"}, rehearsal.RunCounts{Open: 7, StayParked: 1}, []string{
			`breaks booking/audit 1 [audited]: ` +
				`Step "audit" of these runs waits for a child of the workflow audit, which the program lacks.`,
		}},
		{"a lost signal that runs wait for", hotel{without: "Arrive"}, unchanged, []string{
			`breaks booking/arrival 4 [final one three]: ... waits for the signal Arrive, which the workflow no longer accepts.`,
		}},
		{"a lost signal that is queued", hotel{without: "Leave"}, unchanged, []string{
			`breaks booking/Leave 1 [two]: These runs have the signal Leave queued, but the workflow no longer accepts it`,
		}},
	}
}

func testWorkflows(t *testing.T, from backup.Source) {
	for _, test := range workflowCases() {
		t.Run(test.name, func(t *testing.T) {
			r := rehearseHotel(t, from, test.release)
			wantLines(t, findingLines(r, "workflow"), test.want)
			if r.Workflows != test.counts {
				t.Errorf("got the counts %+v, want %+v", r.Workflows, test.counts)
			}
			parked := slices.ContainsFunc(r.Findings, func(f rehearsal.Finding) bool {
				return f.Check == "workflow" && f.AlreadyFailing && f.Severity == rehearsal.Note && f.Examples[0].Key == "panic"
			})
			if parked != (test.counts.StayParked > 0) {
				t.Errorf("a note about the parked run: %t, in %+v", parked, r.Findings)
			}
			if changed := slices.ContainsFunc(rollbackLines(r), func(line string) bool {
				return strings.Contains(line, "changes without a version")
			}); changed != strings.Contains(strings.Join(findingLines(r, "workflow"), ""), "does not fit") {
				t.Errorf("got the rollback %q", rollbackLines(r))
			}
			if test.want == nil && r.Breaks > 0 {
				t.Errorf("a safe release breaks: %+v", r.Findings)
			}
		})
	}
}

// testRemovals gives the old program a method and a task for which the backup has no work.
func testRemovals(t *testing.T, from backup.Source) {
	wantLines(t, findingLines(rehearseHotel(t, from, hotel{}), "removed"), nil)
	wantLines(t, findingLines(rehearseHotel(t, from, hotel{without: "Remind"}), "removed"), nil) // its timer is a finding already
	r := rehearseHotel(t, editManifest(from, func(m *messages.BackupManifest) {
		k := m.GetPrograms()[0].GetKinds()[1]
		method := proto.CloneOf(k.GetMethods()[0])
		task := proto.CloneOf(k.GetTasks()[0])
		method.Name, task.Name = "Extend", "Notify"
		k.Methods = append(k.Methods, method)
		k.Tasks = append(k.Tasks, task)
	}), hotel{})
	wantLines(t, findingLines(r, "removed"), []string{
		"note booking/Extend 0 []: The release removes the method Extend.",
		"note booking/Notify 0 []: The release removes the task Notify.",
	})
}

// testLostBefore removes a task and a signal from the old program, too.
func testLostBefore(t *testing.T, from backup.Source) {
	for _, name := range []string{"Refund", "Arrive", "Leave"} {
		lacking := editManifest(from, func(m *messages.BackupManifest) {
			k := m.GetPrograms()[0].GetKinds()[1]
			named := func(m *messages.MethodDescription) bool { return m.GetName() == name }
			k.Methods = slices.DeleteFunc(k.GetMethods(), named)
			k.Tasks = slices.DeleteFunc(k.GetTasks(), named)
		})
		wantLines(t, findingLines(rehearseHotel(t, lacking, hotel{without: name}), "workflow"), nil)
	}
}

func rollbackLines(r *rehearsal.Report) []string {
	lines := []string{r.Rollback.Possible}
	for _, reason := range r.Rollback.Reasons {
		lines = append(lines, fmt.Sprintf("reason %s %d: %s", reason.Kind, reason.Actors, reason.Text))
	}
	for _, condition := range r.Rollback.Conditions {
		lines = append(lines, fmt.Sprintf("condition %s: %s", condition.Kind, condition.Text))
	}
	return lines
}

func testRollback(t *testing.T, from backup.Source) {
	inCents := hotel{room: []actors.Option{actors.Version(2), actors.Upgrade(2, func(r *pb.Room) error {
		r.Cents = r.GetEuros() * 100
		r.Euros = 0
		return nil
	})}}
	secondBooking := hotel{booking: []actors.Option{workflow.Version(2), workflow.KeepVersion(1, firstBooking.run)}}
	withSpa := hotel{extra: actors.Define("spa", actors.On(actors.NewCommand[*pb.None, *pb.None]("spa", "Book"), ignores))}
	bookingOnly := editManifest(from, func(m *messages.BackupManifest) {
		program := m.GetPrograms()[0]
		program.Kinds = program.GetKinds()[1:2]
	})
	undescribed := editManifest(from, func(m *messages.BackupManifest) { m.Programs = nil })
	oldest := editManifest(from, func(m *messages.BackupManifest) { m.Programs, m.Served = nil, nil })
	prepared := editManifest(from, func(m *messages.BackupManifest) {
		m.GetPrograms()[0].GetKinds()[1].GetWorkflow().Versions = []uint32{1, 2}
	})
	for _, test := range []struct {
		name    string
		from    backup.Source
		release hotel
		want    []string
	}{
		{"no change", from, hotel{}, []string{"yes"}},
		{"an index and a query", from, hotel{room: []actors.Option{
			actors.Index("floor"),
			actors.Read(actors.NewQuery[*pb.None, *pb.Room]("room", "Get"),
				func(v actors.View[*pb.Room], _ *pb.None) (*pb.Room, error) { return v.State, nil }),
		}}, []string{"yes"}},
		{"a command and a task", from, hotel{room: []actors.Option{
			actors.On(actors.NewCommand[*pb.None, *pb.None]("room", "Lock"), ignores),
			actors.Do(actors.NewTask[*pb.None, *pb.None]("room", "Heat"),
				func(context.Context, *pb.None) (*pb.None, error) { return nil, nil }),
		}}, []string{"yes", "condition room: ... the new command Lock", "condition room: ... the new task Heat"}},
		{"a kind", from, withSpa, []string{"yes", "condition spa: The new kind spa"}},
		{"several kinds", bookingOnly, withSpa, []string{"yes", "condition : The new kinds ... spa ... must be unused"}},
		{
			"an expiry", from,
			hotel{room: []actors.Option{actors.ExpireAfter(9000 * time.Hour)}},
			[]string{"yes", "condition room: ... ExpireAfter"},
		},
		{
			"a signal", from,
			hotel{booking: []actors.Option{workflow.Accept(workflow.NewSignal[*pb.None]("booking", "Extend"))}},
			[]string{"yes", "condition booking: ... a step for Extend"},
		},
		{"a version", from, inCents, []string{"no", "reason room 3: The kind room goes from version 1 to 2"}},
		{"a workflow's version", from, secondBooking, []string{"no", "reason booking 0: ... get version 2, which the old program lacks"}},
		{"a kept version", from, hotel{booking: []actors.Option{workflow.KeepVersion(2, firstBooking.run)}}, []string{"yes"}},
		{"a version that the old program keeps", prepared, secondBooking, []string{"yes"}},
		{"no description", undescribed, withSpa, []string{"unknown", "condition spa"}},
		{"no description and a version", undescribed, inCents, []string{"no", "reason room 3"}},
		{"no description and a workflow's version", undescribed, secondBooking, []string{"no", "reason booking 0: ... seems to lack"}},
		{"no list of kinds", oldest, withSpa, []string{"unknown"}},
		{"no list of kinds and a version", oldest, inCents, []string{"no", "reason room 3"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := rehearseHotel(t, test.from, test.release)
			wantLines(t, rollbackLines(r), test.want)
			if r.Breaks > 0 {
				t.Errorf("a safe release breaks: %+v", r.Findings)
			}
		})
	}
}

// testDescriptions covers the backups of a rolling upgrade, and a damaged description.
func testDescriptions(t *testing.T, from backup.Source) {
	mixed := editManifest(from, func(m *messages.BackupManifest) {
		older := describeEdited(t, m, "int64 nights = 1", "string nights = 1").ProgramDescription
		m.Programs = append(m.Programs, older, proto.CloneOf(older),
			&messages.ProgramDescription{Nodes: []string{"n4", "n5"}, Problem: "too old"},
			&messages.ProgramDescription{Nodes: []string{"n6"}, Files: []byte("damaged")})
	})
	r := rehearseHotel(t, mixed, hotel{})
	wantLines(t, findingLines(r, "field"), []string{"breaks room/Stay.nights 1 [3]"})
	wantLines(t, r.Fields.Undescribed, []string{"n4 and n5: too old", "n6: invalid descriptors"})
	if r.Fields.Programs != 3 || r.Rollback.Possible != "unknown" {
		t.Errorf("got %d programs and the rollback %q, want 3 and unknown", r.Fields.Programs, r.Rollback.Possible)
	}
}
