package transport

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"
)

// After the hellos, a connection carries records of the form
//
//	length of the rest (varint) | kind (one byte) | body
//
// Records of an unknown kind are skipped, so that later versions can add some.
const (
	// kindPing, from the dialer: body is a varint that the acknowledgement repeats.
	kindPing = 1
	// kindAck, from the accepter, reports that bytes arrive; body is the varint of the
	// answered ping, or 0.
	kindAck = 2
	// kindEnvelope, from the dialer.
	kindEnvelope = 3
	// kindEntry is kindEnvelope for a log entry that exceeds Config.FrameBytes. The accepter's hello must allow it.
	kindEntry = 4
)

// readBuffer is how much is read at once. Records that fit are decoded in place.
const readBuffer = 256 << 10

var errTooLarge = errors.New("record too large")

// recordReader reads records.
type recordReader struct {
	r   *bufio.Reader
	max int
	// entryMax replaces max for kindEntry.
	entryMax int
	// large holds the last returned record if it does not fit into the reader's buffer. It is from largeBuffers.
	large *[]byte
	// unread is the size of the last returned record, which is still in the buffer.
	unread int
}

func newRecordReader(r io.Reader, most, buffer int) *recordReader {
	return &recordReader{r: bufio.NewReaderSize(r, buffer), max: most}
}

// next returns the next record; body is valid until the next call.
func (r *recordReader) next() (kind byte, body []byte, err error) {
	if _, err := r.r.Discard(r.unread); err != nil {
		return 0, nil, err
	}
	r.unread = 0
	if r.large != nil {
		largeBuffers.Put(r.large)
		r.large = nil
	}
	length, err := binary.ReadUvarint(r.r)
	if err != nil {
		return 0, nil, err
	}
	if length == 0 || (length > uint64(r.max) && !r.isEntry(length)) {
		return 0, nil, fmt.Errorf("%w: %d bytes, the limit is %d", errTooLarge, length, r.max)
	}
	var record []byte
	if int(length) <= r.r.Size() {
		record, err = r.r.Peek(int(length))
		if err == nil {
			r.unread = int(length)
		}
	} else {
		record, err = r.readLarge(int(length))
	}
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return 0, nil, err
	}
	return record[0], record[1:], nil
}

// isEntry reports whether the next record, whose length has been read, is a log entry within its limit.
func (r *recordReader) isEntry(length uint64) bool {
	if length > uint64(r.entryMax) {
		return false
	}
	kind, err := r.r.Peek(1)
	return err == nil && kind[0] == kindEntry
}

// readLarge allocates memory as the bytes arrive, not by the announced length.
func (r *recordReader) readLarge(length int) ([]byte, error) {
	large, _ := largeBuffers.Get().(*[]byte)
	b := (*large)[:0]
	for len(b) < length {
		if len(b) == cap(b) {
			grown := make([]byte, len(b), min(length, max(2*cap(b), 2*readBuffer)))
			copy(grown, b)
			b = grown
		}
		n, err := io.ReadFull(r.r, b[len(b):min(cap(b), length)])
		b = b[:len(b)+n]
		if err != nil {
			return nil, err
		}
	}
	if cap(b) <= largeKept {
		*large, r.large = b, large
	}
	return b, nil
}

// largeBuffers are shared, so that their memory does not grow with the number of peers.
var largeBuffers = sync.Pool{New: func() any { return new([]byte) }}

// largeKept is the largest buffer that is kept for reuse. It matches the largest raft
// batch; larger records are too rare to hold memory for.
const largeKept = 4 << 20

// appendRecord appends a record whose body is one varint.
func appendRecord(b []byte, kind byte, value uint64) []byte {
	var body [binary.MaxVarintLen64]byte
	n := binary.PutUvarint(body[:], value)
	b = append(b, byte(1+n), kind)
	return append(b, body[:n]...)
}
