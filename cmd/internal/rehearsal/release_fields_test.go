package rehearsal_test

import (
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/cmd/internal/compat"
	"github.com/ringmaster/ringmaster/cmd/internal/rehearsal"
	pb "github.com/ringmaster/ringmaster/cmd/internal/rehearsal/testdata/hotelpb"
	"github.com/ringmaster/ringmaster/cmd/protogo"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// describeEdited returns the program of a backup after edits of hotel.proto, given as pairs of old and
// new text. The edits also apply to the names of messages and buckets in the description.
func describeEdited(t *testing.T, m *messages.BackupManifest, edits ...string) *schema.Program {
	t.Helper()
	source, err := os.ReadFile("testdata/hotel.proto")
	if err != nil {
		t.Fatal(err)
	}
	edit := strings.NewReplacer(edits...).Replace
	d := proto.CloneOf(m.GetPrograms()[0])
	set := &descriptorpb.FileDescriptorSet{}
	for _, k := range d.GetKinds() {
		k.State = edit(k.GetState())
		for _, method := range append(k.GetMethods(), k.GetTasks()...) {
			method.Request = edit(method.GetRequest())
			method.Reply = edit(method.GetReply())
		}
		if message, ok := k.GetBuckets()["stays"]; ok {
			delete(k.Buckets, "stays")
			k.Buckets[edit("stays")] = edit(message)
		}
	}
	code, err := protogo.Generate(t.Context(), fstest.MapFS{"hotel.proto": {Data: []byte(edit(string(source)))}},
		"github.com/ringmaster/ringmaster", "hotel.proto")
	if err == nil {
		err = proto.Unmarshal(d.GetFiles(), set)
	}
	if err != nil {
		t.Fatal(err)
	}
	for i, f := range set.GetFile() {
		if f.GetName() == "hotel.proto" {
			set.File[i] = protodesc.ToFileDescriptorProto(schema.ParseCode(code[0].Content).Proto)
		}
	}
	d.Files, err = proto.Marshal(set)
	if err != nil {
		t.Fatal(err)
	}
	p, err := schema.Load(d)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// fieldCase is a release that edits hotel.proto.
type fieldCase struct {
	name  string
	edits []string
	// versions are those of the kind room in the old and the new program; 0 means 1.
	versions [2]uint64
	want     []string
}

func (c fieldCase) programs(t *testing.T, from backup.Source) (old, now *schema.Program) {
	t.Helper()
	old, err := schema.Load(proto.CloneOf(from.Manifest().GetPrograms()[0]))
	if err != nil {
		t.Fatal(err)
	}
	now = describeEdited(t, from.Manifest(), c.edits...)
	old.Kind("room").Version, now.Kind("room").Version = max(c.versions[0], 1), max(c.versions[1], 1)
	return old, now
}

var (
	upgrading = [2]uint64{1, 2}
	// keepEuros moves a name to a new field, and keeps the old field for the upgrade.
	keepEuros = []string{"int64 euros = 1;", "int64 old_euros = 1; string euros = 20;"}
)

// safeChanges break no stored data.
var safeChanges = []fieldCase{
	{
		name: "new fields and values", edits: []string{
			"int64 cents = 7;", "int64 cents = 7; bool sea_view = 9;", "STATE_HELD = 2;", "STATE_HELD = 2; STATE_CLOSED = 3;",
		},
	},
	{name: "wider types", edits: []string{"int32 age", "int64 age", "string remark", "repeated string remark"}},
	{name: "renamed messages", edits: []string{"Room", "Suite", "Guest", "Visitor", "Stay", "Visit", "Quote", "Offer"}},
	{
		name: "a renamed field", edits: []string{"int64 floor", "int64 level"},
		want: []string{"note room/Room.floor 1 [1]: Room.floor is now called level ... JSON clients"},
	},
	{name: "a renamed value", edits: []string{"STATE_FREE", "STATE_VACANT"}, want: []string{"note room/State.STATE_FREE 1 [2]"}},
	{name: "an unused field is removed", edits: []string{"int64 cents = 7;", ""}, want: []string{"note room/Room.cents 0"}},
	{
		name: "a field is removed and reserved", edits: []string{"string remark = 6;", "reserved 6;"},
		want: []string{"note room/Room.remark 1 [3]"},
	},
	{
		name: "an upgrade retires a field", edits: []string{"int64 euros = 1;", ""},
		versions: upgrading, want: []string{"note room/Room.euros 3"},
	},
	{
		name: "an upgrade moves a field", edits: keepEuros, versions: upgrading,
		want: []string{"note room/Room.euros 3 ... Make sure that the upgrade"},
	},
}

// stateChanges break stored states.
var stateChanges = []fieldCase{
	{name: "a moved field without an upgrade", edits: keepEuros, want: []string{"breaks room/Room.euros 3 ... as old_euros"}},
	{name: "a renumbered field", edits: []string{"euros = 1", "euros = 9"}, want: []string{
		"breaks room/Room.euros 3 [1 2 3]: Room.euros moves from number 1 to 9, so the program does not find its values. " +
			"It is part of the state and the request of Open. The backup has it in 3 states.",
	}},
	{name: "swapped fields", edits: []string{"euros = 1", "euros = 2", "floor = 2", "floor = 1"}, versions: upgrading, want: []string{
		"breaks room/Room.euros 3 ... reads its values as floor", "breaks room/Room.floor 1 [1] ... reads its values as euros",
	}},
	{
		name:  "a field takes the number of a removed one",
		edits: []string{"int64 euros = 1;", "", "floor = 2", "floor = 1"}, want: []string{
			"breaks room/Room.euros 3 ... is removed, and the program reads its values as floor", "breaks room/Room.floor 1",
		},
	},
	{
		name: "a changed type", edits: []string{"int64 euros", "sint64 euros"},
		want: []string{"breaks room/Room.euros 3 ... from int64 to sint64"},
	},
	{
		name: "a changed type without data", edits: []string{"int64 cents", "double cents"},
		want: []string{"breaks room/Room.cents 0 ... The backup has no data with it"},
	},
	{name: "a list becomes one value", edits: []string{"repeated string", "string"}, want: []string{"breaks room/Room.features 1 [1]"}},
	{name: "the key of a map", edits: []string{"map<string", "map<int64"}, want: []string{"breaks room/Room.guests.key 1 [2]"}},
	{
		name: "inside a renamed message in a map", edits: []string{"Guest", "Visitor", "age = 2", "age = 3"},
		want: []string{"breaks room/Guest.age 1 [2]"},
	},
	{
		name: "another well-known type", edits: []string{"Timestamp", "Duration", "timestamp", "duration"},
		want: []string{"breaks room/Room.cleaned 1 [2]"},
	},
	{
		name: "a oneof", edits: []string{"int64 euros = 1;", "oneof o { int64 euros = 1;", "int64 floor = 2;", "int64 floor = 2; }"},
		want: []string{"breaks room/Room.floor 1 [1]"},
	},
	{
		name: "a removed field with data", edits: []string{"string remark = 6;", ""},
		want: []string{"breaks room/Room.remark 1 [3] ... add 'reserved 6;'"},
	},
	{
		name:  "a field is removed before its upgrade has run",
		edits: []string{"int64 euros = 1;", "reserved 1;"}, versions: [2]uint64{2, 2}, want: []string{
			"breaks room/Room.euros 3 ... ringmaster actor upgrade room",
		},
	},
	{
		name: "an inserted enum value", edits: []string{"STATE_HELD = 2;", "STATE_CLOSED = 2; STATE_HELD = 3;"},
		want: []string{"breaks room/State.STATE_HELD 1 [1] ... reads it as STATE_CLOSED"},
	},
	{
		name: "a renumbered zero", edits: []string{"STATE_UNSPECIFIED = 0;", "STATE_CLOSED = 0; STATE_UNSPECIFIED = 3;"},
		want: []string{"breaks room/State.STATE_UNSPECIFIED 1 [3]"},
	},
	{name: "a removed enum value", edits: []string{"STATE_FREE = 1;", ""}, want: []string{"breaks room/State.STATE_FREE 1 [2]"}},
}

// otherChanges break stored data other than states.
var otherChanges = []fieldCase{
	{
		name: "a bucket", edits: []string{"nights = 1", "nights = 2"},
		want: []string{"breaks room/Stay.nights 1 [3] ... in 2 bucket values."},
	},
	{
		name: "an upgrade does not reach buckets", edits: []string{"int64 nights = 1;", ""},
		versions: upgrading, want: []string{"breaks room/Stay.nights 1"},
	},
	{
		name: "a renamed bucket", edits: []string{"stays", "visits"},
		want: []string{`breaks room/stays 1 [3] ... "visits" instead of "stays"`},
	},
	{name: "a timer and a task", edits: []string{"text = 1", "text = 2"}, want: []string{
		"breaks room/Reminder.text 1 [3] ... the request of Remind and the request of task Clean. " +
			"The backup has it in 1 timer and 1 task.",
	}},
	{
		name: "a send", edits: []string{"defect = 1", "defect = 2"},
		want: []string{"breaks room/Repair.defect 1 [workshop] ... in 1 undelivered send."},
	},
	{
		name: "a method takes another message", edits: []string{"hotel.Repair", "hotel.Stay"},
		want: []string{"breaks room/Repair.defect 1 [workshop] ... from string to int64"},
	},
	{name: "a reply", edits: []string{"int64 price", "double price"}, want: []string{
		"breaks booking/Quote.price 5 ... in 5 steps.", "breaks room/Quote.price 0 ... the reply of Hold",
	}},
	{
		name: "a task's result", edits: []string{"code = 1", "code = 2"},
		want: []string{"breaks booking/Receipt.code 4 ... the result of task Charge. The backup has it in 7 steps."},
	},
	{
		name: "a compensation", edits: []string{"amount = 1", "amount = 2"},
		want: []string{"breaks booking/Payment.amount 4 ... in 7 steps."},
	},
	{
		name: "a signal", edits: []string{"hour = 1", "hour = 2"},
		want: []string{"breaks booking/Arrival.hour 1 [two] ... the signal Arrive and the signal Leave ... 1 queued signal."},
	},
	{
		name: "an input", edits: []string{"days = 2", "days = 4"},
		want: []string{"breaks audit/Trip.days 0", "breaks booking/Trip.days 5 ... in 5 run inputs."},
	},
	{
		name: "a run's result", edits: []string{"total = 1", "total = 2"},
		want: []string{"breaks audit/Invoice.total 0", "breaks booking/Invoice.total 1 [done]"},
	},
}

func testFields(t *testing.T, from backup.Source) {
	for _, test := range slices.Concat(safeChanges, stateChanges, otherChanges) {
		t.Run(test.name, func(t *testing.T) {
			old, now := test.programs(t, from)
			wantLines(t, findingLines(rehearseHotel(t, from, hotel{}, rehearsal.FieldCheckOf(old, now)), "field"), test.want)
		})
	}
	t.Run("a number from an earlier release", func(t *testing.T) {
		old := describeEdited(t, from.Manifest(), "int64 floor = 2;", "")
		now := describeEdited(t, from.Manifest(), "int64 floor", "int64 beds")
		wantLines(t, findingLines(rehearseHotel(t, from, hotel{}, rehearsal.FieldCheckOf(old, now)), "field"),
			[]string{"note room/Room.beds 1 [1]"})
		old = describeEdited(t, from.Manifest(), "int64 floor = 2;", "reserved 2;")
		wantLines(t, findingLines(rehearseHotel(t, from, hotel{}, rehearsal.FieldCheckOf(old, now)), "field"),
			[]string{"breaks room/Room.beds 1 [1] ... the reserved number 2"})
	})
	t.Run("events", func(t *testing.T) {
		check := rehearsal.FieldCheckOf(fieldCase{edits: []string{"nights = 1", "nights = 2"}}.programs(t, from))
		payload, _ := proto.Marshal(&pb.Stay{Nights: 1})
		for _, typ := range []string{"hotel.Stay", "hotel.Stay", "other.Event"} {
			check.Event(&messages.EventRow{Kind: "room", Key: "9", Type: typ, Payload: payload})
		}
		r := &rehearsal.Report{}
		check.Finish(r)
		wantLines(t, findingLines(r, "field"), []string{"breaks room/Stay.nights 1 [9] ... in 2 undelivered events."})
		wantLines(t, r.Fields.Unchecked, []string{`the events "other.Event" of room`})
	})
}

func testUndescribedFields(t *testing.T, from backup.Source) {
	for _, test := range []fieldCase{
		{name: "no change"},
		{name: "a new field", edits: []string{"int64 cents = 7;", "int64 cents = 7; bool sea_view = 9;"}},
		{name: "a swap goes unnoticed", edits: []string{"euros = 1", "euros = 2", "floor = 2", "floor = 1"}},
		{name: "a reserved field", edits: []string{"string remark = 6;", "reserved 6;"}, want: []string{"note room/Room.6 1 [3]"}},
		{
			name: "an upgrade retires a field", edits: []string{"int64 euros = 1;", ""},
			versions: upgrading, want: []string{"note room/Room.1 3"},
		},
		{
			name: "a renumbered field", edits: []string{"age = 2", "age = 3"},
			want: []string{"breaks room/Guest.2 1 [2]: Guest has no field with the stored number 2"},
		},
		{
			name: "another wire type", edits: []string{"int64 nights", "string nights"},
			want: []string{"breaks room/Stay.nights 1 [3] ... do not fit its type string"},
		},
		{name: "a narrower type", edits: []string{"int64 euros", "bool euros"}, want: []string{"breaks room/Room.euros 3"}},
		{name: "a list becomes one value", edits: []string{"repeated string", "string"}, want: []string{"breaks room/Room.features 1 [1]"}},
		{name: "a text becomes a message", edits: []string{"string code", "Guest code"}, want: []string{"breaks booking/Receipt.code 4"}},
		{name: "a removed enum value", edits: []string{"STATE_FREE = 1;", ""}, want: []string{"breaks room/State.1 1 [2]"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			_, now := test.programs(t, from)
			wantLines(t, findingLines(rehearseHotel(t, from, hotel{}, rehearsal.FieldCheckOf(nil, now)), "field"), test.want)
		})
	}
}

func testFieldRollback(t *testing.T, from backup.Source) {
	for _, test := range []fieldCase{
		{name: "a new field", edits: []string{"int64 cents = 7;", "int64 cents = 7; bool sea_view = 9;"}, want: []string{"yes"}},
		{
			name: "a new enum value", edits: []string{"STATE_HELD = 2;", "STATE_HELD = 2; STATE_CLOSED = 3;"},
			want: []string{"yes", "condition room: ... State.STATE_CLOSED"},
		},
		{name: "a wider type", edits: []string{"int32 age", "int64 age"}, want: []string{"yes", "condition room: ... Guest.age"}},
		{name: "a renumbered field", edits: []string{"euros = 1", "euros = 9"}, want: []string{"no", "reason room 0: ... Room.euros"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			old, now := test.programs(t, from)
			verdict := compat.DecideRollback(compat.RollbackInput{Old: []*schema.Program{old}, Complete: true, New: now})
			wantLines(t, rollbackLines(&rehearsal.Report{Release: rehearsal.Release{Rollback: verdict}}), test.want)
		})
	}
}
