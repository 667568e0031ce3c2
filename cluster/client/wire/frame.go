package wire

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

// frameHeaderBytes is the size of a frame's length.
const frameHeaderBytes = 4

// frameStepBytes limits how much memory a frame gets ahead of the bytes that arrived.
const frameStepBytes = 256 << 10

// callsPerFrameMax limits the calls of one frame: a call may take two bytes there, and
// takes hundreds in memory.
const callsPerFrameMax = 65536

// ErrFrameTooLarge is the error for a frame above the reader's limit.
var ErrFrameTooLarge = errors.New("the frame is larger than the limit")

// FrameReader reads frames. Use it from one goroutine.
type FrameReader struct {
	in       *bufio.Reader
	bytesMax int
	buf      []byte
}

// NewFrameReader reads frames whose bodies have at most bytesMax bytes.
func NewFrameReader(in io.Reader, bytesMax int) *FrameReader {
	return &FrameReader{in: bufio.NewReaderSize(in, 64<<10), bytesMax: bytesMax}
}

// Next returns the body of the next frame, valid until the following call. io.EOF
// means that the link ended between two frames.
func (f *FrameReader) Next() ([]byte, error) {
	var header [frameHeaderBytes]byte
	if _, err := io.ReadFull(f.in, header[:]); err != nil {
		return nil, err
	}
	size := int(binary.BigEndian.Uint32(header[:]))
	if size > f.bytesMax {
		return nil, fmt.Errorf("%w: %d bytes, the limit is %d", ErrFrameTooLarge, size, f.bytesMax)
	}
	if size == 0 {
		f.buf = nil // a keepalive: an idle link must not keep its largest frame
	}
	// The buffer grows with the bytes that arrive, not with the announced length.
	f.buf = f.buf[:0]
	for len(f.buf) < size {
		had := len(f.buf)
		f.buf = slices.Grow(f.buf, min(size-had, frameStepBytes))
		f.buf = f.buf[:min(size, had+frameStepBytes)]
		if _, err := io.ReadFull(f.in, f.buf[had:]); err != nil {
			if errors.Is(err, io.EOF) {
				err = io.ErrUnexpectedEOF
			}
			return nil, err
		}
	}
	return f.buf, nil
}

// BeginFrame appends an empty header to buf and returns where the frame begins.
// Append the body, then call EndFrame.
func BeginFrame(buf []byte) (out []byte, at int) {
	return append(buf, 0, 0, 0, 0), len(buf)
}

// EndFrame writes the length of the frame that begins at at.
func EndFrame(buf []byte, at int) {
	binary.BigEndian.PutUint32(buf[at:], uint32(len(buf)-at-frameHeaderBytes))
}

// Field numbers of CallBatch and ReplyBatch.
const (
	fieldCalls   = 1
	fieldReplies = 1
	fieldRoute   = 2
)

// DecodeCalls visits the calls of a frame's body in order. It stops at the first error.
func DecodeCalls(body []byte, visit func(*messages.Call)) error {
	count, calls := 0, callDecoder{}
	return eachField(body, func(field protowire.Number, value []byte) error {
		if field != fieldCalls {
			return nil
		}
		count++
		if count > callsPerFrameMax {
			return fmt.Errorf("the frame has more than %d calls", callsPerFrameMax)
		}
		c, err := calls.decode(value)
		if err != nil {
			return fmt.Errorf("call %d of the frame is malformed: %w", count, err)
		}
		visit(c)
		return nil
	})
}

// DecodeReplies visits the replies and routes of a frame's body in order. It stops at
// the first error.
func DecodeReplies(body []byte, reply func(*messages.Reply), route func(*messages.Route)) error {
	var replies replyDecoder
	return eachField(body, func(field protowire.Number, value []byte) error {
		switch field {
		case fieldReplies:
			r, err := replies.decode(value)
			if err != nil {
				return fmt.Errorf("a reply of the frame is malformed: %w", err)
			}
			reply(r)
		case fieldRoute:
			r := new(messages.Route)
			if err := proto.Unmarshal(value, r); err != nil {
				return fmt.Errorf("the route of the frame is malformed: %w", err)
			}
			route(r)
		}
		return nil
	})
}

// eachField visits the length-delimited fields of a message and skips all others.
func eachField(body []byte, visit func(field protowire.Number, value []byte) error) error {
	for len(body) > 0 {
		field, wireType, n := protowire.ConsumeTag(body)
		if n < 0 {
			return malformed(n)
		}
		body = body[n:]
		if wireType != protowire.BytesType {
			n = protowire.ConsumeFieldValue(field, wireType, body)
			if n < 0 {
				return malformed(n)
			}
			body = body[n:]
			continue
		}
		value, n := protowire.ConsumeBytes(body)
		if n < 0 {
			return malformed(n)
		}
		body = body[n:]
		if err := visit(field, value); err != nil {
			return err
		}
	}
	return nil
}

func malformed(n int) error {
	return fmt.Errorf("the frame is malformed: %w", protowire.ParseError(n))
}
