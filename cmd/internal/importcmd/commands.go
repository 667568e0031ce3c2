package importcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/importer"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/rowfile"
	"github.com/ringmaster/ringmaster/cmd/internal/rowmap"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/messages/actorpb"
)

// commands turns the rows of a file into commands.
type commands struct {
	kind, method string
	file         *rowfile.Reader
	mapper       *rowmap.Mapper
	// past means that the first row was read.
	past bool
}

func openCommands(ctx context.Context, env *cli.Env, o *options, nodes *nodeapi.Client, in *input, note func(string)) (*source, error) {
	types, err := actordata.FetchTypes(ctx, nodes, o.kind, env.Behavior(o.kind))
	if own := env.Behavior(o.kind); o.dryRun && own != nil && exit.Code(err) == exit.Unreachable {
		note("no node is reachable; checking against the types of this program")
		types, err = actordata.TypesOf(own)
	}
	if err != nil {
		return nil, err
	}
	request, ok := types.Request(o.method)
	if !ok {
		return nil, noCommand(ctx, nodes, o.kind, o.method)
	}
	cfg := o.mapping
	cfg.Request, cfg.Resolver, cfg.Key = request, types.Resolver(), cmp.Or(cfg.Key, keyField(request.Descriptor()), "key")
	c := &commands{kind: o.kind, method: o.method}
	if c.mapper, err = rowmap.New(cfg); err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	if c.file, err = rowfile.Open(in, c.mapper.IsColumn, note); err != nil {
		return nil, in.invalid(err)
	}
	if c.file.Header != nil {
		skipped, err := c.mapper.UseHeader(c.file.Header, c.file.Delimiter)
		if err != nil {
			return nil, in.invalid(fmt.Errorf("the header in line %d does not fit %s.%s:\n  %w", c.file.HeaderLine, o.kind, o.method, err))
		}
		if len(skipped) > 0 {
			note("ignoring the columns " + strings.Join(skipped, ", "))
		}
	}
	next := func() (importer.Row, error) {
		row, err := c.next()
		return row, in.invalid(err)
	}
	return &source{target: o.kind + "." + o.method, file: c.file, next: next}, nil
}

// keyField returns the name of the field that a service has marked as the key; empty if there is none.
func keyField(request protoreflect.MessageDescriptor) string {
	for i := range request.Fields().Len() {
		field := request.Fields().Get(i)
		if isKey, _ := proto.GetExtension(field.Options(), actorpb.E_Key).(bool); isKey {
			return string(field.Name())
		}
	}
	return ""
}

// noCommand names the commands of a kind.
func noCommand(ctx context.Context, nodes *nodeapi.Client, kind, method string) error {
	text := fmt.Sprintf("%s has no command %q", kind, method)
	served, _ := nodeapi.Get[api.KindsView](ctx, nodes, "/v1/kinds") // without it, the error has no list
	if i := slices.IndexFunc(served.Kinds, func(k api.KindView) bool { return k.Kind == kind }); i >= 0 {
		var names []string
		for _, m := range served.Kinds[i].Methods {
			if !m.Query && !m.Internal {
				names = append(names, m.Name)
			}
		}
		text += "; its commands are " + cmp.Or(strings.Join(names, ", "), "none")
		if near := actors.Nearest(method, names); near != "" {
			text += fmt.Sprintf(". Did you mean %q?", near)
		}
	}
	return exit.Errorf(exit.NotFound, "%s", text)
}

func (c *commands) next() (importer.Row, error) {
	read, err := c.file.Next()
	if err != nil {
		return importer.Row{}, err
	}
	row := importer.Row{Line: read.Line, Method: c.method, Problem: read.Problem, Bytes: sizeOf(read), WriteBad: badWriter(c.file, read)}
	switch {
	case read.Problem != "":
	case read.JSON != nil:
		row.Actor.Key, row.Payload, err = c.mapper.Object(read.JSON)
	default:
		row.Actor.Key, row.Payload, err = c.mapper.Cells(read.Cells)
	}
	// JSON has no header. If its first row does not fit, the others probably don't either.
	if _, misfit := errors.AsType[*rowmap.ColumnError](err); misfit && !c.past {
		if actordata.IsLine(read.JSON) {
			return row, errors.New("the file is an export; import it without KIND and METHOD")
		}
		return row, fmt.Errorf("line %d does not fit %s.%s:\n  %w\n  %s", read.Line, c.kind, c.method, err, rowmap.Advice)
	}
	if c.past = true; err != nil {
		row.Problem = err.Error()
	}
	row.Actor.Kind, row.Bytes = c.kind, row.Bytes+len(row.Payload)
	return row, nil
}

// sizeOf estimates the memory of a row.
func sizeOf(row rowfile.Row) int {
	const stringHeader = 16
	size := len(row.JSON)
	for _, cell := range row.Cells {
		size += len(cell) + stringHeader
	}
	return size
}

func badWriter(file *rowfile.Reader, row rowfile.Row) func(io.Writer, string) error {
	return func(w io.Writer, reason string) error {
		_, err := w.Write(file.AppendBad(nil, row, term.Printable(reason)))
		return err
	}
}
