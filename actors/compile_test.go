package actors_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// Mistakes such as calls during a turn do not compile. Each snippet is part of a function with
// a context, a client, a turn, a view and some tokens. want is a part of the compiler's error;
// empty: the snippet compiles.
func TestWhatCompiles(t *testing.T) {
	check := typeChecker(t)
	for _, test := range []struct{ name, code, want string }{
		{"a call by a client", `_, _ = Add.Call(ctx, client, "k", &wrapperspb.Int64Value{})`, ""},
		{"a call inside a turn", `_, _ = Add.Call(ctx, tx, "k", &wrapperspb.Int64Value{})`, "does not implement actors.Client"},
		{"a query inside a turn", `_, _ = Get.Call(ctx, tx, "k", &emptypb.Empty{})`, "does not implement actors.Client"},
		{"a send inside a turn", `Add.Send(tx, "k", &wrapperspb.Int64Value{})`, ""},
		{"a send by a client", `Add.Send(client, "k", &wrapperspb.Int64Value{})`, "does not implement actors.Turn"},
		{"a send by a context", `Add.Send(ctx, "k", &wrapperspb.Int64Value{})`, "does not implement actors.Turn"},
		{"a send by a query", `Add.Send(view, "k", &wrapperspb.Int64Value{})`, "does not implement actors.Turn"},
		{"a send of another message", `Add.Send(tx, "k", &emptypb.Empty{})`, "cannot use &emptypb.Empty{}"},
		{"a send of a query", `Get.Send(tx, "k", &emptypb.Empty{}, actors.ReplyTo(Add))`, ""},
		{"a reply to a query", `Get.Send(tx, "k", &emptypb.Empty{}, actors.ReplyTo(Get))`, "does not match"},
		{"a compensation", `Add.Send(tx, "k", &wrapperspb.Int64Value{}, actors.IfRejected(Undo, &emptypb.Empty{}))`, ""},
		{
			"a compensation with another message", `Add.Send(tx, "k", &wrapperspb.Int64Value{}, ` +
				`actors.IfRejected(Undo, &wrapperspb.Int64Value{}))`, "does not match inferred type",
		},
		{"a task", `Fetch.Go(tx, &emptypb.Empty{}, Add)`, ""},
		{"a task whose result fits no command", `Fetch.Go(tx, &emptypb.Empty{}, Undo)`, "does not implement actors.Taker"},
		{"a task by a client", `Fetch.Go(client, &emptypb.Empty{}, Add)`, "does not implement actors.Turn"},
		{"a task whose result goes to a query", `Fetch.Go(tx, &emptypb.Empty{}, Get)`, "does not implement actors.Taker"},
		{
			"a task's failure as a send's rejection", `Add.Send(tx, "k", &wrapperspb.Int64Value{}, actors.IfFailed(Undo, nil))`,
			"does not implement actors.SendOption",
		},
		{"a time for a task", `Fetch.Go(tx, &emptypb.Empty{}, Add, actors.In(0))`, "does not implement actors.TaskOption"},
		{"a task of another request", `Fetch.Go(tx, &wrapperspb.Int64Value{}, Add)`, "cannot use &wrapperspb.Int64Value{}"},
		{"a call without a client", `_, _ = Add.Call(ctx, view, "k", &wrapperspb.Int64Value{})`, "does not implement actors.Client"},
		{"a bucket read by a client", `_, _ = Shelf.Get(client, "k")`, "does not implement actors.Reader"},
		{"a bucket read by a query", `_, _ = Shelf.Get(view, "k")`, ""},
		{"a bucket written by a query", `Shelf.Put(view, "k", &emptypb.Empty{})`, "does not implement actors.Turn"},
		{"a bucket written with another message", `Shelf.Put(tx, "k", &wrapperspb.Int64Value{})`, "cannot use &wrapperspb.Int64Value{}"},
		{"a turn of one's own making", `var mine actors.Turn = struct{}{}; _ = mine`, "does not implement actors.Turn"},
		{
			"a handler for another state", `_ = actors.Define("k", actors.On(Add, func(tx *actors.Tx[int], ` +
				`m *wrapperspb.Int64Value) (*emptypb.Empty, error) { return nil, nil }))`, "does not satisfy proto.Message",
		},
	} {
		err := check(test.code)
		switch {
		case test.want == "" && err != nil:
			t.Errorf("%s: %v; it should compile", test.name, err)
		case test.want != "" && err == nil:
			t.Errorf("%s compiles", test.name)
		case test.want != "" && !strings.Contains(err.Error(), test.want):
			t.Errorf("%s: the compiler says %q; want something about %q", test.name, err, test.want)
		}
	}
}

const snippet = `package snippet

import (
	"context"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
)

var (
	Add   = actors.NewCommand[*wrapperspb.Int64Value, *emptypb.Empty]("k", "Add")
	Undo  = actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("k", "Undo")
	Get   = actors.NewQuery[*emptypb.Empty, *wrapperspb.Int64Value]("k", "Get")
	Fetch = actors.NewTask[*emptypb.Empty, *wrapperspb.Int64Value]("k", "Fetch")
	Shelf = actors.NewBucket[*emptypb.Empty]("shelf")
)

func _(ctx context.Context, client actors.Client, tx *actors.Tx[*emptypb.Empty], view actors.View[*emptypb.Empty]) {
	_, _ = &emptypb.Empty{}, &wrapperspb.Int64Value{}
	%s
}
`

// typeChecker returns a function that type-checks one snippet.
func typeChecker(t *testing.T) func(code string) error {
	t.Helper()
	list := exec.Command("go", "list", "-export", "-deps", "-json=ImportPath,Export",
		"github.com/ringmaster/ringmaster/actors", "google.golang.org/protobuf/types/known/emptypb",
		"google.golang.org/protobuf/types/known/wrapperspb")
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	exports := map[string]string{}
	for dec := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p struct{ ImportPath, Export string }
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		exports[p.ImportPath] = p.Export
	}
	fset := token.NewFileSet()
	imports := importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	return func(code string) error {
		file, err := parser.ParseFile(fset, "snippet.go", fmt.Sprintf(snippet, code), 0)
		if err != nil {
			return err
		}
		_, err = (&types.Config{Importer: imports}).Check("snippet", fset, []*ast.File{file}, nil)
		return err
	}
}
