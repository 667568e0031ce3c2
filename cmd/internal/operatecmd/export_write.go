package operatecmd

import (
	"context"
	"fmt"
	"io"

	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// exportWriter writes the lines of an export, and counts them.
type exportWriter struct {
	types    *actordata.Types
	progress *term.Progress
	line     []byte
	// older and newer count the actors with another version than the types, and binary the lines that
	// needed base64.
	actors, entries, older, newer, binary int
	// omitted counts the bucket entries that CSV lacks.
	omitted int
	// subscriptions and watches count those of the actors, which no format has.
	subscriptions, watches int
}

// byteOrderMark makes spreadsheets read a file as UTF-8.
const byteOrderMark = "\ufeff"

func (w *exportWriter) write(ctx context.Context, out io.Writer, format string, data *actordata.KindCopy) error {
	if format != "csv" {
		return w.each(ctx, data, func(a actordata.CopiedActor) error { return w.writeLines(ctx, out, a) })
	}
	header := w.types.CSVHeader()
	table, err := w.types.CSV(header)
	if err != nil {
		return err
	}
	if _, err := out.Write(actordata.AppendCSV([]byte(byteOrderMark), header)); err != nil {
		return err
	}
	return w.each(ctx, data, func(a actordata.CopiedActor) error {
		w.omitted += a.Entries
		row, binary := table.Row(a.Actor)
		if binary {
			w.binary++
		}
		w.line = actordata.AppendCSV(w.line[:0], row)
		_, err := out.Write(w.line)
		return err
	})
}

func (w *exportWriter) each(ctx context.Context, data *actordata.KindCopy, write func(actordata.CopiedActor) error) error {
	for a, err := range data.Actors() {
		if err != nil {
			return err
		}
		switch {
		case a.Version == 0: // it has only buckets
			a.Version = w.types.Version
		case a.Version < w.types.Version:
			w.older++
		case a.Version > w.types.Version:
			w.newer++
		}
		if err := write(a); err != nil {
			return err
		}
		w.actors++
		w.countRelations(a.Relations)
		if w.actors%256 == 0 {
			w.progress.Update(fmt.Sprintf("wrote %s of %s actors",
				term.Thousands(int64(w.actors)), term.Thousands(int64(data.Totals().Actors))))
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
	return nil
}

func (w *exportWriter) writeLines(ctx context.Context, out io.Writer, a actordata.CopiedActor) error {
	put := func(line []byte, binary bool) error {
		w.line = line
		if binary {
			w.binary++
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		_, err := out.Write(line)
		return err
	}
	if err := put(w.types.AppendActor(w.line[:0], a.Actor)); err != nil {
		return err
	}
	for e, err := range a.Buckets {
		if err == nil {
			err = put(w.types.AppendEntry(w.line[:0], a.Key, e))
		}
		if err != nil {
			return err
		}
		w.entries++
	}
	return nil
}

func (w *exportWriter) countRelations(relations actordata.Relations) {
	for r := range relations {
		if _, isWatch := r.Watched(); isWatch {
			w.watches++
		} else {
			w.subscriptions++
		}
	}
}
