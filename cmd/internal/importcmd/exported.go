package importcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"iter"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/importer"
	"github.com/ringmaster/ringmaster/cmd/internal/rowfile"
)

// exported turns the lines of an export into one row for each actor.
type exported struct {
	in     *input
	file   *rowfile.Reader
	storer *storer
	// kind is the argument of that name, and may be empty.
	kind  string
	fetch func(kind string) (*actordata.Types, error)
	kinds map[string]*actordata.Types
	// types are the message types of the last line. table and totals are nil for JSON Lines.
	types  *actordata.Types
	table  *actordata.CSV
	totals *rowfile.Mapper
	// ahead is the result of a read that belongs to the next actor.
	ahead    *exportLine
	aheadErr error
}

type exportLine struct {
	rowfile.Row
	parsed actordata.Line
}

const useCommand = "to send its rows to a command, use: ringmaster import FILE KIND METHOD"

func (e *exported) open(ctx context.Context, reading rowfile.Options) (*source, error) {
	reading.IsColumn = func(name string) bool { return actordata.IsCSVHeader([]string{name}) }
	reading.FirstMatch = true // the cells of a row may have the key column's name too
	reading.Quoting = rowfile.Quotes
	reading, err := e.in.survey(ctx, reading)
	if err != nil {
		return nil, err
	}
	e.file, err = rowfile.Open(e.in.rows(ctx), reading)
	if err != nil {
		return nil, e.in.invalid(err)
	}
	s := &source{target: actorsTarget(e.storer.options.Replace), file: e.file, next: e.nextActor}
	switch {
	case e.file.Header == nil:
		return s, nil
	case !actordata.IsCSVHeader(e.file.Header):
		return nil, e.in.invalid(errors.New("the file is not an export; " + useCommand))
	case e.kind == "":
		return nil, e.in.invalid(errors.New("an export in CSV does not name its kind; use: ringmaster import FILE KIND"))
	}
	e.types, err = e.fetch(e.kind)
	if err != nil {
		return nil, err
	}
	e.totals = rowfile.NewTotals(e.types.State, e.file.Header)
	e.table, err = e.types.CSV(e.file.Header)
	e.file.Exact, s.next, s.target = true, e.nextState, e.kind+"-"+s.target
	return s, e.in.invalid(err)
}

func actorsTarget(replace bool) string {
	if replace {
		return "actors-replace"
	}
	return "actors"
}

// targets returns what the target of the import can be, before the format of the file is known.
func (o *options) targets() []string {
	if o.method != "" {
		return []string{o.kind + "." + o.method}
	}
	return []string{actorsTarget(o.replace), o.kind + "-" + actorsTarget(o.replace)}
}

// nextState reads a row of an export in CSV.
func (e *exported) nextState() (importer.Row, error) {
	read, err := e.file.Next()
	if err != nil {
		return importer.Row{}, e.in.invalid(err)
	}
	row := importer.Row{Line: read.Line, Problem: read.Problem, Bytes: sizeOf(read), WriteBad: badWriter(e.file, read)}
	// IsTotal adds up all rows, also those of actors with a name like Total.
	if row.Problem == "" && !e.file.OfBadRows && e.totals.IsTotal(read.Cells) && !e.table.Exported(read.Cells) {
		row.Problem = rowfile.TotalProblem
	}
	if row.Problem == "" {
		actor, err := e.table.Parse(read.Cells)
		row.Actor = actors.ActorID{Kind: actor.Kind, Key: actor.Key}
		row.Problem = problemOf(err)
		e.storer.prepare(&row, actor, nil)
	}
	return row, nil
}

// nextActor reads the lines of an actor and its bucket entries. One bad line makes all these lines bad.
func (e *exported) nextActor() (importer.Row, error) {
	first, err := e.nextLine()
	if err != nil {
		return importer.Row{}, err
	}
	actor, types := first.parsed.Actor, e.types
	row := importer.Row{
		Line: first.Line, Actor: actors.ActorID{Kind: actor.Kind, Key: actor.Key}, Problem: first.Problem,
		Bytes: len(first.JSON), WriteBad: badWriter(e.file, first.Row),
	}
	if first.parsed.Entry != nil {
		row.Problem = "the entry does not follow a valid line of its actor"
	}
	if row.Problem != "" {
		return row, nil
	}
	lines, writeFirst := &spool{}, row.WriteBad
	row.Release = lines.close
	row.WriteBad = func(w io.Writer, reason string) error { return errors.Join(writeFirst(w, reason), lines.copyTo(w)) }
	if err := e.readEntries(&row, actor.Entries, lines); err != nil {
		lines.close()
		return row, err
	}
	e.storer.prepare(&row, actor, entriesOf(lines, types))
	return row, nil
}

// readEntries checks the entry lines of a row's actor and keeps them, so that nothing is stored of an
// actor with a bad one.
func (e *exported) readEntries(row *importer.Row, want int, lines *spool) error {
	var digest uint32
	for count := 0; ; count++ {
		l, err := e.nextLine()
		if err != nil && !errors.Is(err, io.EOF) && count < want {
			return err
		}
		a := l.parsed.Actor
		isEntry := l.parsed.Entry != nil && a.Kind == row.Actor.Kind && a.Key == row.Actor.Key
		if err != nil || (!isEntry && (l.Problem == "" || count >= want)) {
			if count != want && row.Problem == "" {
				row.Problem = fmt.Sprintf(`the actor has "entries":%d, but the number of its entry lines is %d; is the file complete?`,
					want, count)
			}
			e.ahead, e.aheadErr, row.Digest = &l, err, uint64(digest)
			return nil
		}
		if l.Problem != "" && row.Problem == "" {
			row.Problem = fmt.Sprintf("its entry in line %d: %s", l.Line, l.Problem)
		}
		entry := l.parsed.Entry
		for _, part := range [][]byte{[]byte(entry.GetBucket()), entry.GetKey(), entry.GetValue()} {
			digest = crc32.Update(digest, crc32.IEEETable, part)
		}
		if err := lines.add(l.JSON); err != nil {
			return fmt.Errorf("keep the entries of %s in a temporary file: %w", row.Actor, err)
		}
		row.Bytes += len(l.JSON)
	}
}

func entriesOf(lines *spool, types *actordata.Types) iter.Seq2[*actordata.Entry, error] {
	return func(yield func(*actordata.Entry, error) bool) {
		for text, err := range lines.all {
			var line actordata.Line
			if err == nil {
				line, err = types.ParseLine(text)
			}
			if !yield(line.Entry, err) {
				return
			}
		}
	}
}

// nextLine parses a line with the types of its kind. Joined exports have several kinds.
func (e *exported) nextLine() (l exportLine, err error) {
	if ahead := e.ahead; ahead != nil {
		e.ahead = nil
		return *ahead, e.aheadErr
	}
	l.Row, err = e.file.Next()
	if err != nil || l.Problem != "" {
		return l, e.in.invalid(err)
	}
	if e.types != nil {
		l.parsed, err = e.types.ParseLine(l.JSON)
		if err == nil {
			return l, nil
		}
	}
	switch kind := actordata.KindOf(l.JSON); {
	case kind == "" && e.types == nil && !e.file.OfBadRows:
		return l, e.in.invalid(fmt.Errorf("line %d is not from an export; %s", l.Line, useCommand))
	case kind == "":
		err = cmp.Or(err, errors.New("not a line of an export"))
	case e.kind != "" && kind != e.kind:
		return l, e.in.invalid(fmt.Errorf("line %d has the kind %.80q, not %s; omit KIND", l.Line, kind, e.kind))
	default:
		if e.kinds[kind] == nil {
			e.kinds[kind], err = e.fetch(kind)
			if err != nil {
				return l, fmt.Errorf("line %d: %w", l.Line, err)
			}
		}
		e.types = e.kinds[kind]
		l.parsed, err = e.types.ParseLine(l.JSON)
	}
	l.Problem = problemOf(err)
	return l, nil
}

func problemOf(err error) string {
	if e, ok := errors.AsType[*actors.Error](err); ok && error(e) == err { //nolint:errorlint // a wrapper has more to say
		return e.Message
	} else if err != nil {
		return err.Error()
	}
	return ""
}
