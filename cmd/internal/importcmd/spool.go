package importcmd

import (
	"bufio"
	"bytes"
	"io"

	"github.com/ringmaster/ringmaster/cmd/internal/rowfile"
	"github.com/ringmaster/ringmaster/internal/files"
)

// spoolMemory is how many bytes of a spool stay in memory.
const spoolMemory = 4 << 20

// A spool keeps any number of lines, to be read several times.
type spool struct {
	// file holds the first bytes, and tail the remaining bytes.
	file *files.Temporary
	tail []byte
}

func (s *spool) add(line []byte) (err error) {
	s.tail = append(append(s.tail, line...), '\n')
	if len(s.tail) < spoolMemory {
		return nil
	}
	if s.file == nil {
		s.file, err = files.NewTemporary("")
		if err != nil {
			return err
		}
	}
	_, err = s.file.Write(s.tail)
	s.tail = s.tail[:0]
	return err
}

func (s *spool) reader() io.Reader {
	if s.file == nil {
		return bytes.NewReader(s.tail)
	}
	return io.MultiReader(io.NewSectionReader(s.file, 0, s.file.Size()), bytes.NewReader(s.tail))
}

func (s *spool) copyTo(w io.Writer) error {
	_, err := io.Copy(w, s.reader())
	return err
}

// all yields the lines. Each is valid until the next one.
func (s *spool) all(yield func([]byte, error) bool) {
	if s.file == nil && len(s.tail) == 0 {
		return
	}
	lines := bufio.NewScanner(s.reader())
	lines.Buffer(nil, 4*rowfile.RowBytesMax) // a line may have grown by its conversion to UTF-8
	for lines.Scan() {
		if !yield(lines.Bytes(), nil) {
			return
		}
	}
	if err := lines.Err(); err != nil {
		yield(nil, err)
	}
}

func (s *spool) close() {
	if s.file != nil {
		s.file.Close()
	}
}
