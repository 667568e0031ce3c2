package rows

import (
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/ringmaster/ringmaster/actors"
)

// blockBytes is the size of an Arena's allocations, the largest of Go's small size classes.
// Slices above an eighth of it get their own memory, which bounds the unused end of a block.
const blockBytes = 32 << 10

// Arena builds many keys and values in few allocations. They share memory, so they should have
// about the same lifetime. The zero value is ready to use.
type Arena struct{ free []byte }

// take returns an empty slice with room for size bytes.
func (a *Arena) take(size int) []byte {
	if size > blockBytes/8 {
		return slices.Grow([]byte(nil), size)
	}
	if size > len(a.free) {
		a.free = make([]byte, blockBytes)
	}
	b := a.free[:0:size]
	a.free = a.free[size:]
	return b
}

// Key is like the function [Key], but allocates in the arena.
func (a *Arena) Key(space uint64, relative []byte) []byte {
	return append(appendSpace(a.take(spaceBytes+len(relative)), space), relative...)
}

// ActorKey is like the function [ActorKey], but allocates in the arena.
func (a *Arena) ActorKey(space uint64, id actors.ActorID) []byte {
	k := appendSpace(a.take(spaceBytes+2+len(id.Kind)+len(id.Key)), space)
	return append(appendNames(append(k, rowActor), id.Kind), id.Key...)
}

// ActorRow returns the encoding of a messages.ActorRow.
func (a *Arena) ActorRow(state []byte, behaviorVersion, version uint64) []byte {
	b := a.take(3 + protowire.SizeBytes(len(state)) + protowire.SizeVarint(behaviorVersion) + protowire.SizeVarint(version))
	if len(state) > 0 {
		b = protowire.AppendBytes(append(b, byte(1<<3|length)), state)
	}
	if behaviorVersion != 0 {
		b = protowire.AppendVarint(append(b, byte(2<<3|varint)), behaviorVersion)
	}
	if version != 0 {
		b = protowire.AppendVarint(append(b, byte(3<<3|varint)), version)
	}
	return b
}

func (a *Arena) clone(b []byte) []byte { return append(a.take(len(b)), b...) }

// spaceBytes is the length of what appendSpace appends.
const spaceBytes = 1 + 8

func appendSpace(b []byte, space uint64) []byte {
	return binary.BigEndian.AppendUint64(append(b, prefixRows), space)
}
