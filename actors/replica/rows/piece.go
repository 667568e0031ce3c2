package rows

import (
	"bytes"
	"encoding/binary"
	"errors"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/messages"
)

const (
	// rowsInPiece limits the rows of a piece, whatever their size: a link accepts at most 65,536
	// elements in a message, and each row counts as three.
	rowsInPiece = 16384
	// rowCost allows for a row's tags and lengths in an encoded piece.
	rowCost = 16
	// LoneRowBytes is the size from which a row starts a new piece. Behind other rows, it might not fit into a message.
	LoneRowBytes = 8 << 20
)

// ReadPiece reads about limit bytes of rows, starting at from, and returns them with relative
// keys. next is the key of the following row; nil if there is none.
func ReadPiece(s Snapshot, from, to []byte, limit int) (piece []*messages.Row, size int, next []byte, err error) {
	return readPiece(s, from, to, limit, spaceBytes)
}

// ReadGroupPiece is ReadPiece for several partitions: each key starts with its partition.
func ReadGroupPiece(s Snapshot, from, to []byte, limit int) (piece []*messages.Row, size int, next []byte, err error) {
	return readPiece(s, from, to, limit, spaceBytes-partitionBytes)
}

const partitionBytes = PartitionBits / 8

// CutPartition splits a key from ReadGroupPiece. The partition is 0 if the key is too short.
func CutPartition(key []byte) (partition uint64, relative []byte) {
	if len(key) < partitionBytes {
		return 0, nil
	}
	for _, b := range key[:partitionBytes] {
		partition = partition<<8 | uint64(b)
	}
	return partition, key[partitionBytes:]
}

// readPiece omits the first skip bytes of each key.
func readPiece(s Snapshot, from, to []byte, limit, skip int) (piece []*messages.Row, size int, next []byte, err error) {
	var arena Arena
	err = s.Scan(from, to, func(key, value []byte) error {
		if size >= limit || len(piece) == rowsInPiece || (len(piece) > 0 && len(value) >= LoneRowBytes) {
			next = bytes.Clone(key)
			return ErrStop
		}
		size += len(key) + len(value) + rowCost
		piece = append(piece, &messages.Row{Key: arena.clone(key[skip:]), Value: arena.clone(value)})
		return nil
	})
	if errors.Is(err, ErrStop) {
		err = nil
	}
	return piece, size, next, err
}

// Checksum returns the checksum of the rows of one piece.
func Checksum(piece []*messages.Row) uint64 {
	var d xxhash.Digest
	d.Reset()
	var size [binary.MaxVarintLen64]byte
	for _, row := range piece {
		for _, part := range [][]byte{row.GetKey(), row.GetValue()} {
			// Writing to a digest never fails.
			_, _ = d.Write(size[:binary.PutUvarint(size[:], uint64(len(part)))])
			_, _ = d.Write(part)
		}
	}
	return d.Sum64()
}

// RunningChecksum adds a piece's checksum to the checksum of all earlier pieces.
func RunningChecksum(before, piece uint64) uint64 {
	both := binary.BigEndian.AppendUint64(make([]byte, 0, 16), before)
	return xxhash.Sum64(binary.BigEndian.AppendUint64(both, piece))
}
