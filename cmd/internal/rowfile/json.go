package rowfile

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

func (r *Reader) nextJSON() (Row, error) {
	if r.stream != nil {
		return r.nextOfStream()
	}
	for {
		l, err := r.lines.next()
		if err != nil {
			return Row{}, err
		}
		if text := strings.TrimSpace(l.text); text != "" {
			return jsonRow(l, []byte(text)), nil
		}
	}
}

func jsonRow(l line, text []byte) Row {
	row := Row{Line: l.number, JSON: unmarkJSON(text), Problem: l.problem}
	switch {
	case row.Problem != "":
	case !json.Valid(row.JSON):
		row.Problem = "the row is not JSON: " + json.Unmarshal(row.JSON, new(any)).Error()
	case row.JSON[0] != '{':
		row.Problem = "the row is not a JSON object"
	default:
		if err := protocol.CheckJSONText(row.JSON); err != nil {
			row.Problem = err.Error()
		}
	}
	return row
}

// nextOfStream ends at a syntax error, because the start of the next value is then unknown.
func (r *Reader) nextOfStream() (Row, error) {
	number, text, err := r.stream.next()
	if err != nil {
		return Row{}, err
	}
	l, err := r.lines.decoder.decode(number, text)
	if err != nil {
		return Row{}, err
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, []byte(l.text)); err != nil {
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			number += int64(strings.Count(l.text[:min(int(syntax.Offset), len(l.text))], "\n"))
		}
		return Row{}, fmt.Errorf("line %d: the row is not JSON: %w", number, err)
	}
	return jsonRow(l, compact.Bytes()), nil
}

// jsonStream splits an array, or a sequence of indented objects, into its values. It only matches
// brackets and quotes. json.Decoder would neither count lines nor limit the size of a value.
type jsonStream struct {
	text    *bufio.Reader
	line    int64
	lineEnd byte
	inArray bool
}

// next returns a value and its first line.
func (s *jsonStream) next() (line int64, value []byte, err error) {
	depth, quoted, escaped := 0, false, false
	for len(value) <= RowBytesMax {
		c, err := s.text.ReadByte()
		switch {
		case errors.Is(err, io.EOF) && len(value) > 0:
			return 0, nil, fmt.Errorf("line %d: the row does not end; the file is truncated, or a bracket or quote is missing", line)
		case errors.Is(err, io.EOF) && s.inArray:
			return 0, nil, fmt.Errorf("line %d: the array does not end; the file is truncated", s.line)
		case errors.Is(err, io.EOF):
			return 0, nil, io.EOF
		case err != nil:
			return 0, nil, fmt.Errorf("line %d: %w", s.line, readError(err))
		case c == s.lineEnd:
			s.line++
		}
		if len(value) == 0 {
			if s.between(c) {
				continue
			}
			line = s.line
		}
		switch {
		case escaped:
			escaped = false
		case c == '"':
			quoted = !quoted
		case quoted:
			escaped = c == '\\'
		case depth == 0 && (c == ',' || c == ']') && len(value) > 0: // the end of a value that is no object
			s.between(c)
			return line, value, nil
		case c == '{' || c == '[':
			depth++
		case c == '}' || c == ']':
			depth--
			if depth <= 0 {
				return line, append(value, c), nil
			}
		}
		value = append(value, c)
	}
	return 0, nil, tooLong(line)
}

// between consumes a byte if it belongs between two values.
func (s *jsonStream) between(c byte) bool {
	if (c == '[' && !s.inArray) || (c == ']' && s.inArray) {
		s.inArray = !s.inArray
		return true
	}
	return strings.IndexByte(" \t\r\n,", c) >= 0
}
