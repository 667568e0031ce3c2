package clienttypes

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/chat/conversation"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/cursors/board"
	"github.com/ringmaster/ringmaster/examples/shop"
)

// The tests in the folder clients compile and run generated files for all kinds of fields.

var update = flag.Bool("update", false, "write the generated files of the examples")

func generate(t *testing.T, file string, behaviors ...*actors.Behavior) []byte {
	t.Helper()
	language, err := LanguageOf(file)
	if err != nil {
		t.Fatal(err)
	}
	source, err := Generate(language, behaviors)
	if err != nil {
		t.Fatal(err)
	}
	return source
}

func TestExamplesAreUpToDate(t *testing.T) {
	for name, behaviors := range map[string][]*actors.Behavior{
		"chat/web/static/api.js": conversation.Behaviors(nil),
		"cursors/static/api.js":  {board.Behavior()},
		"shop/python/api.py":     {shop.Cart(), shop.Product()},
		"shop/typescript/api.ts": {shop.Product(), shop.Cart()},
	} {
		file := filepath.Join("..", "..", "examples", name)
		source := generate(t, file, behaviors...)
		if *update {
			if _, err := Save(file, source); err != nil {
				t.Fatal(err)
			}
		}
		if have, err := os.ReadFile(file); err != nil || string(have) != string(source) {
			t.Errorf("%s is out of date: make generate", file)
		}
	}
}

func TestNamesThatALanguageReserves(t *testing.T) {
	type (
		text  = *wrapperspb.StringValue
		delay = *durationpb.Duration
	)
	define := func(kind string, methods ...string) *actors.Behavior {
		var options []actors.Option
		for _, name := range methods {
			handle := func(*actors.Tx[text], text) (delay, error) { return nil, nil }
			options = append(options, actors.On(actors.NewCommand[text, delay](kind, name), handle))
		}
		return actors.Define(kind, options...)
	}
	behaviors := []*actors.Behavior{
		define("list", "Import", "Kind", "GetURL", "GetUrl", "HTTPGet"), define("a-b", "Str"), define("a_b", "Get"), define("class", "Get"),
	}
	for file, wants := range map[string][]string{
		"api.py": {
			"class list_:", "class class_:", "class a_b:\n    kind = _rm.Kind[_builtins.str](\"a-b\")", "class a_b_:",
			`import_ = _rm.Command[str, str]("list", "Import")`, "kind_ = ", "get_url = ", "get_url_ = ", "http_get = ",
		},
		"api.ts": {`"a-b": {`, "Import: [string, string]", `Import: ["", ""]`},
	} {
		source := string(generate(t, file, behaviors...))
		for _, want := range wants {
			if !strings.Contains(source, want) {
				t.Errorf("%s lacks %q:\n%s", file, want, source)
			}
		}
	}
}

func TestJoinsBroadcastsAndEvents(t *testing.T) {
	type number = *wrapperspb.Int64Value
	join := actors.NewCommand[number, *actors.Rights]("room", "Enter")
	leave := actors.NewCommand[*actors.Departure, number]("room", "Exit")
	room := actors.Define("room", actors.Presence(join, leave, time.Second),
		actors.NewBroadcast[number]("room", "Cursor"), actors.PublicEvent[*wrapperspb.BytesValue](),
		actors.On(join, func(*actors.Tx[number], number) (*actors.Rights, error) { return nil, nil }),
		actors.On(leave, func(*actors.Tx[number], *actors.Departure) (number, error) { return nil, nil }),
	)
	for want, file := range map[string]string{
		`join: "int64"`:    "api.ts",
		"Cursor: [bigint]": "api.ts",
		`"google.protobuf.BytesValue": [Uint8Array]`: "api.ts",
		`presence = _rm.Presence[int]("room")`:       "api.py",
		`cursor_broadcast = _rm.Broadcast[int](`:     "api.py",
	} {
		if source := string(generate(t, file, room)); !strings.Contains(source, want) {
			t.Errorf("%s lacks %q:\n%s", file, want, source)
		}
	}
}

func TestSaveKeepsHandwrittenFiles(t *testing.T) {
	file := filepath.Join(t.TempDir(), "new", "API.TS")
	source := generate(t, file, counter.Behavior())
	for _, test := range []struct {
		old, source string
		changed     bool
		err         string
	}{
		{"", string(source), true, ""},
		{string(source), string(source), false, ""},
		{"\ufeff" + strings.ReplaceAll(string(source), "\n", "\r\n"), string(source), false, ""},
		{string(source) + "older", string(source), true, ""},
		{"export const mine = 1;\n", string(source), false, "not a generated file"},
		{string(source), "<html>", false, "check the node's address"},
	} {
		if test.old != "" {
			if err := os.WriteFile(file, []byte(test.old), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		changed, err := Save(file, []byte(test.source))
		if changed != test.changed || (err == nil) != (test.err == "") || (err != nil && !strings.Contains(err.Error(), test.err)) {
			t.Errorf("over %.30q: got %t and %v", test.old, changed, err)
		}
		if have, _ := os.ReadFile(file); string(have) != map[bool]string{true: test.source, false: test.old}[test.changed] {
			t.Errorf("over %.30q, the file has %.30q", test.old, have)
		}
	}
	for _, name := range []string{"api", "api.d.ts", "api.go"} {
		if language, err := LanguageOf(name); err == nil {
			t.Errorf("%s selects %s", name, language)
		}
	}
}
