package cmd_test

import (
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/internal/dev/specimens"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

type specimen = *specimens.Specimen

var (
	setSpecimen   = actors.NewCommand[specimen, specimen]("specimen", "Set")
	getSpecimen   = actors.NewQuery[specimen, specimen]("specimen", "Get")
	getEntry      = actors.NewQuery[specimen, specimen]("specimen", "Entry")
	specimenParts = actors.NewBucket[specimen]("parts")
	specimenTimes = actors.NewBucket[*timestamppb.Timestamp]("times")
)

// entryKey is the key of a specimen's entry. It may be any bytes.
func entryKey(m specimen) string { return string(m.GetPlainBytes()) + m.GetPlainString() + "." }

func specimenKind() *actors.Behavior {
	return actors.Define("specimen",
		actors.On(setSpecimen, func(tx *actors.Tx[specimen], m specimen) (specimen, error) {
			if err := proto.Unmarshal(specimens.Encode(m), tx.State); err != nil { // proto.Merge would skip -0
				return nil, err
			}
			specimenParts.Put(tx, entryKey(m), m)
			specimenTimes.Put(tx, "set", &timestamppb.Timestamp{Seconds: 1700000000})
			tx.Emit(m)
			return nil, nil
		}),
		actors.Read(getSpecimen, func(v actors.View[specimen], _ specimen) (specimen, error) { return v.State, nil }),
		actors.Read(getEntry, func(v actors.View[specimen], m specimen) (specimen, error) {
			entry, _ := specimenParts.Get(v, entryKey(m))
			return entry, nil
		}))
}

// specimensByKey returns a message for each awkward key. Some have fields that the program does not know.
func specimensByKey(t *testing.T) map[string]specimen {
	all := map[string]specimen{}
	for i, text := range specimens.Texts {
		g := specimens.New(uint64(i))
		m := g.Specimen()
		if i%4 == 0 {
			m = specimens.As(m.ProtoReflect().Type(), g.Message(specimens.More())).(specimen)
		}
		m.Renamed = text
		if i%2 == 1 { // otherwise, nearly all changes need their binary form
			m.Value = structpb.NewStringValue(text)
		}
		if actors.ValidateKey(text) != nil {
			text = fmt.Sprint("key ", i)
		}
		all[text] = m
	}
	leaf := &specimens.Leaf{Text: "a field more"}
	leaf.ProtoReflect().SetUnknown([]byte{0x78, 1})
	packed, err := anypb.New(leaf)
	if err != nil {
		t.Fatal(err)
	}
	// With a Value, nothing else makes these differ in JSON.
	all["packed"] = &specimens.Specimen{Any: packed, Value: structpb.NewBoolValue(true)}
	all["only JSON"] = &specimens.Specimen{RepeatedString: specimens.Texts, Value: structpb.NewBoolValue(true)}
	return all
}

// mirror keeps the messages that a change feed or a subscription delivers.
type mirror struct {
	mu sync.Mutex
	// states, entries and events are by actor.
	states, entries, events map[string]specimen
	entryKeys, times        map[string]string
}

func (m *mirror) receive(t *testing.T, e *webhook.Event) {
	m.mu.Lock()
	defer m.mu.Unlock()
	decode := func(text, binary []byte) specimen {
		s := &specimens.Specimen{}
		err := proto.Unmarshal(binary, s)
		if binary == nil {
			err = protojson.Unmarshal(text, s)
		}
		if err != nil || (binary != nil && e.Subject == "only JSON") {
			t.Errorf("%s of %q: got the binary form %q, and %v", e.Type, e.Subject, binary, err)
		}
		return s
	}
	var c webhook.Change
	switch {
	case !strings.HasPrefix(e.Type, "ringmaster."):
		m.events[e.Subject] = decode(e.Data, e.Binary)
	case json.Unmarshal(e.Data, &c) != nil:
		t.Errorf("not a change: %s", e.Data)
	case e.Type == webhook.StatePut:
		m.states[e.Subject] = decode(c.Value, c.Binary)
	case c.Bucket == "parts":
		m.entries[e.Subject] = decode(c.Value, c.Binary)
		m.entryKeys[e.Subject] = string(c.Entry)
	case c.Bucket == "times":
		m.times[e.Subject] = string(c.Value)
	}
}

func (s *invoiceShop) mirrorSpecimens() *mirror {
	m := &mirror{
		states: map[string]specimen{}, entries: map[string]specimen{}, events: map[string]specimen{},
		entryKeys: map[string]string{}, times: map[string]string{},
	}
	secret := webhook.NewSecret()
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		events := make([]*webhook.Event, 1)
		var err error
		if r.URL.Path == "/changes" {
			events, err = webhook.ReceiveBatch(r, secret)
		} else {
			events[0], err = webhook.Receive(r, secret)
		}
		if err != nil {
			s.t.Log(err) // the node may stop during a request; a message that stays missing fails the test
			return
		}
		for _, e := range events {
			m.receive(s.t, e)
		}
	}))
	s.t.Cleanup(server.Close)
	file := writeTestFile(s.t, "secret", secret.Text())
	s.expect("subscription create changes --kind specimen --changes --url "+server.URL+"/changes --secret-file "+file, 0)
	s.expect("subscription create events --kind specimen --url "+server.URL+" --secret-file "+file, 0)
	return m
}

func writeTestFile(t *testing.T, name, content string) string {
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func openSpecimenShop(t *testing.T) *invoiceShop {
	return openShop(t, 1, cluster.Config{Partitions: 2, Behaviors: []*actors.Behavior{specimenKind()}})
}

// sameSpecimen compares encodings, because proto.Equal takes -0 for 0.
func sameSpecimen(t *testing.T, what, key string, got, want specimen) {
	t.Helper()
	if !slices.Equal(specimens.Encode(got), specimens.Encode(want)) {
		t.Fatalf("%s of %q:\ngot  %v\nwant %v", what, key, got, want)
	}
}

// asEvent returns what an event keeps of a message. A CloudEvent has either JSON or binary data, so it lacks unknown fields, and
// has null for an unset Value.
func asEvent(t *testing.T, m specimen) specimen {
	back := &specimens.Specimen{}
	text, err := protojson.MarshalOptions{EmitUnpopulated: true}.Marshal(m)
	if err := errors.Join(err, protojson.Unmarshal(text, back)); err != nil {
		t.Fatal(err)
	}
	return back
}

// Package actordata tests the exports of one release in another.
func TestMessagesSurviveExportsAndFeeds(t *testing.T) {
	testkit.Slow(t)
	s := openSpecimenShop(t)
	all := specimensByKey(t)
	m := s.mirrorSpecimens()
	for key, message := range all {
		if _, err := setSpecimen.Call(t.Context(), s.local.Nodes()[0].Client(), key, message); err != nil {
			t.Fatal(err)
		}
	}
	s.await("all changes and events", func() bool {
		m.mu.Lock()
		defer m.mu.Unlock()
		return min(len(m.states), len(m.entries), len(m.times), len(m.events)) == len(all)
	})
	m.mu.Lock()
	defer m.mu.Unlock()
	for key, want := range all {
		sameSpecimen(t, "the feed's state", key, m.states[key], want)
		sameSpecimen(t, "the feed's entry", key, m.entries[key], want)
		sameSpecimen(t, "the event", key, m.events[key], asEvent(t, want))
		if m.entryKeys[key] != entryKey(want) || m.times[key] != `"2023-11-14T22:13:20Z"` {
			t.Errorf("the feed of %q has the entry %q and the time %s", key, m.entryKeys[key], m.times[key])
		}
	}

	for _, name := range []string{"all.jsonl", "all.csv"} {
		file := filepath.Join(t.TempDir(), name)
		s.expect("export specimen "+file, 0)
		other := openSpecimenShop(t)
		other.expect("import "+file+" specimen", 0, fmt.Sprintf(" %d created, 0 bad", len(all)))
		client := other.local.Nodes()[0].Client()
		for key, want := range all {
			got, err := getSpecimen.Call(t.Context(), client, key, want)
			sameSpecimen(t, fmt.Sprintf("from %s, with the error %v, the state", name, err), key, got, want)
			if name == "all.jsonl" {
				got, err = getEntry.Call(t.Context(), client, key, want)
				sameSpecimen(t, fmt.Sprintf("from %s, with the error %v, the entry", name, err), key, got, want)
			}
		}
	}
}

func TestEditedAndEarlierCSVExports(t *testing.T) {
	s := openSpecimenShop(t)
	const header = "\ufeff(key),(version),plainInt64,plainString,gone,(base64)\r\n"
	// 0.6.0 wrote the second and the third row. The header is repeated where files were joined.
	file := writeTestFile(t, "edited.csv", header+strings.Join([]string{
		"Total,1,1,an actor,0,",
		"\ufeffbom,1,2,,0,",
		"lines,1,3,\"a\r\n\ufeffb\",0,",
		header + "'1.23457E+11,1.0,4,,0,",
		"typed ,,5,,,",
		"1.23457E+11,1,0,,0,",
		"rounded,1,1.23457E+11,,0,",
		"grouped,1,1.000,,0,",
		"formula,1,0,#N/A,0,",
		"data,1,0,,7,",
		"Total,,15,,,",
		"Source: our shop,,,,,",
	}, "\r\n")+"\r\n")
	s.expect("import "+file+" specimen", 1, "5 created, 7 bad", `without "gone"`,
		`line 9\b.*spreadsheet has rounded`, `line 10\b.*spreadsheet has rounded`, `line 11\b.*thousands`, `line 12\b.*formula`,
		`line 13\b.*--ignore-unknown`, `line 14\b.*total`, `line 15\b.*remark`)
	s.expect("import "+writeTestFile(t, "data.csv", header+"data,1,0,kept,7,\r\n")+" specimen --ignore-unknown", 0, "1 created")

	rows, err := csv.NewReader(strings.NewReader(s.expect("export specimen --format csv --quiet", 0))).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, row := range rows[1:] {
		got[row[0]] = row[slices.Index(rows[0], "plainString")]
	}
	want := map[string]string{
		"Total": "an actor", "\"\ufeffbom\"": "", "lines": "\"a\\u000a\ufeffb\"", "'1.23457E+11": "", "typed": "", "data": "kept",
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
