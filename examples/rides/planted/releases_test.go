package planted

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A change is the difference between two releases. If it is unsafe, the report must match names.
type change struct {
	name, names string
	// forwardOnly is set if the change rules out a rollback.
	forwardOnly bool
	edits       []edit
}

const driverOptions = "actors.Index(\"city\"),"

var unsafeChanges = []change{
	{name: "a timer's command is renamed", names: "NoShow", edits: []edit{{"hailing/trip.go", `"NoShow"`, `"Expire"`}}},
	{name: "a task is renamed", names: "Transfer", edits: []edit{{"hailing/driver.go", `"Transfer")`, `"Payout")`}}},
	{name: "a kind is removed", names: "rider", edits: []edit{
		{"hailing/rider.go", `actors.Define("rider",`, `actors.Define("passenger",`},
		{"hailing/rider.go", `"rider", "Status"`, `"passenger", "Status"`},
		{"hailing/rider.go", `"rider", "Board"`, `"passenger", "Board"`},
		{"hailing/rider.go", `"rider", "Leave"`, `"passenger", "Leave"`},
	}},
	{
		name: "two fields swap numbers", names: "Trip.fare|fare",
		edits: []edit{{"rides.proto", "meters = 3;\n  int64 fare = 4;", "meters = 4;\n  int64 fare = 3;"}},
	},
	{name: "a field gets another type", names: "owed", edits: []edit{{"rides.proto", "int64 owed", "sint64 owed"}}},
	{name: "a step is inserted", names: "quote|hold", edits: []edit{{
		"hailing/ride.go", "\tif _, err := workflow.Task(r, \"hold\"",
		"\t_, _ = workflow.Query(r, \"quote\", Online, b.City, empty).Get()\n\tif _, err := workflow.Task(r, \"hold\"",
	}}},
	{
		name: "an upgrade fails for offline drivers", names: "(?i)upgrade.*driver|driver.*upgrade",
		forwardOnly: true, edits: []edit{{"hailing/driver.go", driverOptions, driverOptions +
			"actors.Version(2), actors.Upgrade(2, func(d *pb.Driver) error { d.City = d.City[:1] + d.City[1:]; return nil }),"}},
	},
	{name: "a field changes its unit", names: "Payday", edits: []edit{
		{"hailing/driver.go", "Owed += cents", "Owed += cents * 10"},
		{"hailing/driver.go", "Cents: tx.State.Owed}", "Cents: tx.State.Owed / 10}"},
	}},
}

var safeChanges = []change{
	{name: "a new field, command and index", edits: []edit{
		{"rides.proto", "int64 paid = 4;", "int64 paid = 4;\n  int64 trips = 5;"},
		{"hailing/driver.go", "\t\towe(tx, share.Cents)\n", "\t\towe(tx, share.Cents)\n\t\ttx.State.Trips++\n"},
		{
			"hailing/driver.go", driverOptions,
			driverOptions + `actors.Index("trips"), actors.On(actors.NewCommand[*pb.Shift, *pb.Driver]("driver", "Move"), onWork),`,
		},
	}},
	{name: "a field changes its unit, with a version", forwardOnly: true, edits: []edit{
		{"hailing/driver.go", "Owed += cents", "Owed += cents * 10"},
		{"hailing/driver.go", "Cents: tx.State.Owed}", "Cents: tx.State.Owed / 10}"},
		{
			"hailing/driver.go", driverOptions,
			driverOptions + "actors.Version(2), actors.Upgrade(2, func(d *pb.Driver) error { d.Owed *= 10; return nil }),",
		},
	}},
	{name: "a step is inserted, with a version", forwardOnly: true, edits: []edit{{"hailing/ride.go", "Define(Ride, ride,", `Define(Ride,
		func(r *workflow.Run, b *pb.Booking) (*pb.Trip, error) { r.Sleep("quote", 1e6); return ride(r, b) }, workflow.Version(2), workflow.KeepVersion(1, ride),`}}},
}

func TestReleases(t *testing.T) {
	long(t)
	program := newVariant(t).build(".", "build")
	backup := productionBackup(t, program)
	for _, c := range unsafeChanges {
		t.Run(c.name, func(t *testing.T) {
			found := false
			for _, r := range c.try(t, program, backup) {
				found = found || r.failed
				if r.failed && !regexp.MustCompile(c.names).MatchString(r.report) {
					t.Errorf("the report of %s does not match %s", r.tool, c.names)
				}
			}
			if !found {
				t.Error("the change passes")
			}
		})
	}
	for _, c := range safeChanges {
		t.Run(c.name, func(t *testing.T) {
			for _, r := range c.try(t, program, backup) {
				if r.failed {
					t.Errorf("%s fails", r.tool)
				}
			}
		})
	}
}

type result struct {
	tool, report string
	failed       bool
}

// try rehearses the changed program, and simulates its deploy.
func (c change) try(t *testing.T, program, backup string) []result {
	original := newVariant(t)
	v := newVariant(t, c.edits...)
	v.write("ridespb/rides.pb.go", generate(t, program, "rides.proto", v.read("rides.proto")))
	rehearsal, code := run(t, t.TempDir(), v.build(".", "build"), "rehearse", backup, "--seeds", "1", "--duration", "5s", "--shrink", "0")
	if code != 0 && code != 8 {
		t.Fatal(rehearsal)
	}

	moved := strings.NewReplacer("package rides;", "package previous.rides;", rides+"/ridespb", rides+"/previous/ridespb")
	v.write("previous/ridespb/previous.pb.go", generate(t, program, "previous.proto", moved.Replace(original.read("rides.proto"))))
	for _, path := range must(filepath.Glob("../hailing/*.go")) {
		if name := filepath.Base(path); !strings.HasSuffix(name, "_test.go") {
			v.write("previous/"+name, moved.Replace(original.read("hailing/"+name)))
		}
	}
	v.write("hailing/hailing_test.go", original.read("planted/testdata/deploy_test.go.txt"))
	test := v.build("./hailing", "test", "-c", "-vet=off")
	t.Setenv("FORWARD_ONLY", fmt.Sprint(c.forwardOnly))
	deploy, failed := run(t, t.TempDir(), test, "-test.v", "-test.failfast", "-sim.seeds=4", "-sim.duration=20s", "-sim.dir=.")

	results := []result{{"rehearse", rehearsal, code != 0}, {"the simulated deploy", deploy, failed != 0}}
	for _, r := range results {
		t.Logf("%s: failed=%t\n%s", r.tool, r.failed, r.report)
	}
	return results
}
