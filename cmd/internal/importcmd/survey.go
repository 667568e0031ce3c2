package importcmd

import (
	"context"
	"fmt"

	"github.com/ringmaster/ringmaster/cmd/internal/rowfile"
)

// survey reads the rows ahead, so that the mapper learns their conventions. It fails if a value stays
// ambiguous.
func (c *commands) survey(ctx context.Context, in *input, o rowfile.Options) error {
	note := o.Note
	o.Note = func(string) {}
	file, err := rowfile.Open(in.ahead(ctx), o)
	if err != nil {
		return in.invalid(err)
	}
	if err := c.useHeader(file, note); err != nil {
		return in.invalid(err)
	}
	var unclear error
	for {
		row, err := file.Next()
		if err != nil {
			break // the import returns it again, after the rows before it
		}
		if row.Problem != "" {
			continue
		}
		if err := c.clearNulls(row); unclear == nil {
			unclear = err
		}
		c.mapper.Survey(row.Line, row.Cells, row.JSON)
	}
	switch err := c.mapper.Conclude(); {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil:
		return in.invalid(err)
	case c.nullWord:
		note("NULL without quotes means no value (--null NULL)")
		return nil
	}
	return in.invalid(unclear)
}

// clearNulls empties the cells that are the word NULL. The word is the file's marker for no value if a
// column has it that cannot hold text. Until then, it is ambiguous.
func (c *commands) clearNulls(row rowfile.Row) (err error) {
	for _, i := range row.NullWords {
		if _, used, text := c.mapper.Uses(i); used && !text {
			c.nullWord = true
		}
	}
	for _, i := range row.NullWords {
		if name, used, _ := c.mapper.Uses(i); c.nullWord {
			row.Cells[i] = ""
		} else if used && err == nil {
			err = fmt.Errorf("line %d: %.80s: NULL may mean no value, or be text; use --null NULL, or --null '' if it is text",
				row.Line, name)
		}
	}
	return err
}
