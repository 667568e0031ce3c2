package record

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"time"
)

// A process that is killed may leave half an event, and others continue after it. So each event lies
// between two delimiters, contains none, and has a checksum.
const (
	delimiter, escape = "\xf5", "\xf6"
	checksumBytes     = 4
)

func frame(body []byte) []byte {
	body = binary.BigEndian.AppendUint32(body, crc32.ChecksumIEEE(body))
	body = bytes.ReplaceAll(body, []byte(escape), []byte(escape+"0"))
	body = bytes.ReplaceAll(body, []byte(delimiter), []byte(escape+"1"))
	return slices.Concat([]byte(delimiter), body, []byte(delimiter))
}

// unframe returns the body of an event; nil if it is incomplete.
func unframe(escaped []byte) []byte {
	if len(escaped) <= checksumBytes {
		return nil
	}
	body := bytes.ReplaceAll(escaped, []byte(escape+"1"), []byte(delimiter))
	body = bytes.ReplaceAll(body, []byte(escape+"0"), []byte(escape))
	n := len(body) - checksumBytes
	if n <= 0 || binary.BigEndian.Uint32(body[n:]) != crc32.ChecksumIEEE(body[:n]) {
		return nil
	}
	return body[:n]
}

// Writer appends events to a record. Its methods may be called from any goroutine.
type Writer struct {
	file   *os.File
	failed func(error)
}

// NewWriter opens a record, or creates it. failed receives the errors of writes.
func NewWriter(path string, failed func(error)) (*Writer, error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open the record of the chaos run: %w", err)
	}
	return &Writer{file: f, failed: failed}, nil
}

// Write appends an event with one system call, so that it survives the end of the process.
func (w *Writer) Write(e Event) {
	c := &codec{data: append(make([]byte, 0, 256), e.tag())}
	now := time.Now().UnixNano()
	numbers(c, &now)
	e.fields(c)
	_, err := w.file.Write(frame(c.data))
	err = cmp.Or(c.err, err)
	if err != nil && !errors.Is(err, os.ErrClosed) { // a task may outlive its node
		w.failed(fmt.Errorf("write the record of the chaos run: %w", err))
	}
}

// Close closes the file.
func (w *Writer) Close() error { return w.file.Close() }

// Reader reads a record while it grows. Where the file system allows, it frees the disk space of what
// it has read.
type Reader struct {
	file *os.File
	// offset is the end of what was read, and freed that of what was freed.
	offset, freed int64
	// rest is what follows the last delimiter.
	rest []byte
}

// NewReader opens a record.
func NewReader(path string) (*Reader, error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, fmt.Errorf("open the record of the chaos run: %w", err)
	}
	return &Reader{file: f}, nil
}

// Unread returns the number of bytes that were written and not read yet.
func (r *Reader) Unread() (int64, error) {
	info, err := r.file.Stat()
	if err != nil {
		return 0, fmt.Errorf("read the record of the chaos run: %w", err)
	}
	return info.Size() - r.offset, nil
}

const chunkBytes = 1 << 20

// Read visits the events that end in the next n bytes, with the times of their writers.
func (r *Reader) Read(n int64, visit func(e Event, at time.Time)) error {
	for end := r.offset + n; r.offset < end; {
		kept, size := len(r.rest), int(min(end-r.offset, chunkBytes))
		data := slices.Grow(r.rest, size)[:kept+size]
		if _, err := r.file.ReadAt(data[kept:], r.offset); err != nil {
			return fmt.Errorf("read the record of the chaos run: %w", err)
		}
		r.offset += int64(size)
		last := bytes.LastIndex(data, []byte(delimiter))
		for escaped := range bytes.SplitSeq(data[:last+1], []byte(delimiter)) {
			if err := decode(unframe(escaped), visit); err != nil {
				return err
			}
		}
		r.rest = append(data[:0], data[last+1:]...)
	}
	if upTo := r.offset - r.offset%(16*chunkBytes); upTo > r.freed {
		free(r.file, r.freed, upTo)
		r.freed = upTo
	}
	return nil
}

func decode(body []byte, visit func(Event, time.Time)) error {
	if body == nil {
		return nil
	}
	c := &codec{decoding: true, data: body[1:]}
	e := newEvent(body[0])
	at := int64(0)
	if e == nil {
		return fmt.Errorf("the record of the chaos run has an event of the unknown type %d", body[0])
	}
	numbers(c, &at)
	e.fields(c)
	if c.err != nil {
		return fmt.Errorf("the record of the chaos run has an invalid event: %w", c.err)
	}
	visit(e, time.Unix(0, at))
	return nil
}

// Close closes the file.
func (r *Reader) Close() error { return r.file.Close() }
