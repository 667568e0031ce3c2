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
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/importer"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/rowfile"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages/actorpb"
)

// commands turns the rows of a file into commands.
type commands struct {
	kind, method string
	file         *rowfile.Reader
	mapper       *rowfile.Mapper
	// past means that the first row was read.
	past bool
	// nullWord means that the file writes NULL for no value.
	nullWord bool
}

func (j *job) openCommands(ctx context.Context, reading rowfile.Options) (*source, error) {
	env := j.env
	o := j.o
	nodes := j.nodes
	in := j.in
	note := reading.Note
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
	cfg.Request = request
	cfg.Resolver = types.Resolver()
	cfg.Key = cmp.Or(cfg.Key, keyField(request.Descriptor()), "key")
	cfg.Nulls, cfg.Legacy = reading.Nulls, reading.Legacy
	c := &commands{kind: o.kind, method: o.method}
	c.mapper, err = rowfile.NewMapper(cfg)
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	reading.IsColumn = c.mapper.IsColumn
	reading, err = in.survey(ctx, reading)
	if err == nil && !reading.Legacy {
		err = c.survey(ctx, in, reading)
	}
	if err != nil {
		return nil, err
	}
	c.file, err = rowfile.Open(in.rows(ctx), reading)
	if err == nil && reading.Legacy {
		err = c.useHeader(c.file, note)
	}
	if err != nil {
		return nil, in.invalid(err)
	}
	if c.mapper.DecimalComma() && !reading.Legacy {
		c.file.BadDelimiter = ';' // so that no import of the bad rows takes 1.234 for a fraction
	}
	next := func() (importer.Row, error) {
		row, err := c.next()
		return row, in.invalid(err)
	}
	return &source{target: o.kind + "." + o.method, file: c.file, next: next, flags: c.mapper.Flags()}, nil
}

// useHeader matches the columns of a CSV file with the fields.
func (c *commands) useHeader(file *rowfile.Reader, note func(string)) error {
	if file.Header == nil {
		return nil
	}
	skipped, err := c.mapper.UseHeader(file.Header, file.Delimiter)
	switch {
	case err != nil && file.HeaderLine == 0:
		return fmt.Errorf("--columns does not fit %s.%s:\n  %w", c.kind, c.method, err)
	case err != nil:
		return fmt.Errorf("the header in line %d does not fit %s.%s:\n  %w", file.HeaderLine, c.kind, c.method, err)
	case len(skipped) > 0:
		note("ignoring the columns " + strings.Join(skipped, ", "))
	}
	return nil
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
	served, _ := nodeapi.Get[apitypes.KindsView](ctx, nodes, "/v1/kinds") // without it, the error has no list
	if i := slices.IndexFunc(served.Kinds, func(k apitypes.KindView) bool { return k.Kind == kind }); i >= 0 {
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
	if err := c.clearNulls(read); err != nil && read.Problem == "" {
		return importer.Row{}, err
	}
	row := importer.Row{Line: read.Line, Method: c.method, Problem: read.Problem, Bytes: sizeOf(read), WriteBad: badWriter(c.file, read)}
	switch {
	case read.Problem != "":
	case read.JSON != nil:
		row.Actor.Key, row.Payload, err = c.mapper.Object(read.JSON)
	case !c.file.OfBadRows && c.mapper.IsTotal(read.Cells):
		row.Problem = rowfile.TotalProblem
	default:
		row.Actor.Key, row.Payload, err = c.mapper.Cells(read.Cells)
	}
	if _, unclear := errors.AsType[*rowfile.AmbiguityError](err); unclear { // beyond the sample of a stream
		return row, fmt.Errorf("line %d: %w", read.Line, err)
	}
	// JSON has no header. If its first row does not fit, the others probably don't either.
	if _, misfit := errors.AsType[*rowfile.ColumnError](err); misfit && !c.past {
		if actordata.IsLine(read.JSON) {
			return row, errors.New("the file is an export; import it without KIND and METHOD")
		}
		return row, fmt.Errorf("line %d does not fit %s.%s:\n  %w\n  %s", read.Line, c.kind, c.method, err, rowfile.Advice)
	}
	c.past = true
	if err != nil {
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
