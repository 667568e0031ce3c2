package directory

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// An [actors.Position] holds an offset in each partition that a watch reads. Its text
// is the base64 form, for URLs and without padding, of:
//
//	1 byte    version, 1 or 2
//	uvarint   partition, for a watch of one actor; 0 for a watch of a kind
//	uvarint   number of offsets: 1, or the number of partitions
//	          then for each offset: uvarint index, uvarint (number + 1) mod 2^32
//	          and in version 2: varint time minus that of the previous offset
//
// Most offsets have the largest number, "after the whole entry", which thus takes one
// byte. Offsets have times from feature level 5 on.
const (
	positionVersion          = 1
	positionVersionWithTimes = 2
)

// positionBytesMax limits the text of a position. 4096 partitions need about half of
// it.
const positionBytesMax = 128 << 10

// offset is the place of an event in its partition: a log entry, and the event's number
// within that entry.
type offset struct {
	index  uint64
	number uint32
	// time names the history of the log, in milliseconds; 0: unknown.
	time int64
}

func offsetOf(p *messages.EventPosition, logTime int64) offset {
	return offset{p.GetIndex(), p.GetNumber(), logTime / int64(time.Millisecond)}
}

// nextOffset returns the offset after an answer.
func nextOffset(list *messages.EventList) offset { return offsetOf(list.GetNext(), list.GetLogTime()) }

func (o offset) logTime() int64 { return o.time * int64(time.Millisecond) }

func (o offset) message() *messages.EventPosition {
	return &messages.EventPosition{Index: o.index, Number: o.number}
}

func (o offset) before(other offset) bool {
	return o.index < other.index || (o.index == other.index && o.number < other.number)
}

// encodePosition returns the text of a position. partition is 0 for a watch of a kind.
func encodePosition(partition uint64, offsets []offset) actors.Position {
	b := make([]byte, 0, 16+8*len(offsets))
	b = append(b, positionVersion)
	hasTimes := slices.ContainsFunc(offsets, func(o offset) bool { return o.time != 0 })
	if hasTimes {
		b[0] = positionVersionWithTimes
	}
	b = binary.AppendUvarint(b, partition)
	b = binary.AppendUvarint(b, uint64(len(offsets)))
	previous := int64(0)
	for _, o := range offsets {
		b = binary.AppendUvarint(b, o.index)
		b = binary.AppendUvarint(b, uint64(o.number+1))
		if hasTimes {
			b = binary.AppendVarint(b, o.time-previous)
			previous = o.time
		}
	}
	return actors.Position(base64.RawURLEncoding.EncodeToString(b))
}

// decodePosition reads the text that encodePosition returned.
func decodePosition(text actors.Position) (partition uint64, offsets []offset, err error) {
	malformed := errors.New("this version of ringmaster never returns such a position")
	if len(text) > positionBytesMax {
		return 0, nil, fmt.Errorf("it has %d bytes, the limit is %d", len(text), positionBytesMax)
	}
	b, err := base64.RawURLEncoding.Strict().DecodeString(string(text))
	if err != nil || len(b) == 0 || (b[0] != positionVersion && b[0] != positionVersionWithTimes) {
		return 0, nil, malformed
	}
	hasTimes := b[0] == positionVersionWithTimes
	b = b[1:]
	next := func() uint64 {
		v, n := binary.Uvarint(b)
		if n <= 0 {
			err = malformed
			return 0
		}
		b = b[n:]
		return v
	}
	partition = next()
	count := next()
	if err != nil || count == 0 || count > uint64(len(b)) {
		return 0, nil, malformed
	}
	offsets = make([]offset, count)
	for i := range offsets {
		o := offset{index: next()}
		number := next()
		if hasTimes {
			o.time = offsets[max(i-1, 0)].time + protowire.DecodeZigZag(next())
		}
		if err != nil || number > 1<<32-1 {
			return 0, nil, malformed
		}
		o.number = uint32(number) - 1
		offsets[i] = o
	}
	if len(b) > 0 {
		return 0, nil, malformed
	}
	return partition, offsets, nil
}
