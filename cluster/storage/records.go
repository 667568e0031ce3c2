package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"math/bits"
)

// Pebble writes logs and manifests as blocks of chunks; see its package record. A chunk
// starts with a checksum, its length and its type. In a log the log's number follows, and
// from firstSyncType on an offset that grows with each sync.
const (
	blockBytes = 32 << 10

	manifestHeader = 7
	logHeader      = 11
	syncHeader     = 19

	firstLogType  = 5
	firstSyncType = 9
	lastType      = 12
)

// checksum is the masked CRC-32C of Pebble's chunks.
func checksum(data []byte) uint32 {
	return bits.RotateLeft32(crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)), -15) + 0xa282ead8
}

// chunk is a piece of a record.
type chunk struct {
	// size includes the header; 0: the header is unusable.
	size   int
	intact bool
	// first is set if the chunk starts a record, trailer if it ends a log.
	first, trailer bool
	syncOffset     uint64
}

// parseChunk reads the chunk at the start of b, the rest of a block. log is 0 for a manifest.
func parseChunk(b []byte, log uint32) (c chunk) {
	if len(b) < manifestHeader {
		return c
	}
	sum := binary.LittleEndian.Uint32(b)
	length := int(binary.LittleEndian.Uint16(b[4:]))
	kind := b[6]
	header := manifestHeader
	switch {
	case kind == 0 || kind > lastType || (kind < firstLogType) != (log == 0):
		return c // manifests and logs use separate types, so a type of the other file is damage too
	case kind >= firstSyncType:
		header = syncHeader
	case kind >= firstLogType:
		header = logHeader
	}
	if header+length > len(b) {
		return c
	}
	c.size, c.first = header+length, (kind-1)%4 < 2
	if log != 0 {
		// A reused file still has chunks of an older log.
		if of := binary.LittleEndian.Uint32(b[manifestHeader:]); of != log {
			c.trailer = of == log+1 && sum == 0 && length == 0
			c.intact = c.trailer
			return c
		}
	}
	if header == syncHeader {
		c.syncOffset = binary.LittleEndian.Uint64(b[logHeader:])
	}
	c.intact = sum == checksum(b[6:c.size])
	return c
}

// recordScan is what scanRecords finds in a file.
type recordScan struct {
	// intact is the length of the file's intact beginning.
	intact uint64
	// damaged is set if later chunks prove that more than that was synced. Intact chunks
	// alone prove nothing: a power loss may keep any part of what was not synced.
	damaged bool

	broken bool
	// offsets counts the different sync offsets after the break; offset is the last one.
	offsets int
	offset  uint64
}

// scanRecords checks the chunks of a log with the given number, or of a manifest with 0.
func scanRecords(r io.Reader, log uint32) (recordScan, error) {
	var s recordScan
	block := make([]byte, blockBytes)
	for !s.damaged {
		n, err := io.ReadFull(r, block)
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
			return s, err
		}
		if ended := s.scanBlock(block[:n], log); ended || n < blockBytes {
			break
		}
	}
	return s, nil
}

// scanBlock returns true at the trailer of a log.
func (s *recordScan) scanBlock(b []byte, log uint32) (ended bool) {
	for whole := len(b) == blockBytes; len(b) > 0; {
		c := parseChunk(b, log)
		switch {
		case whole && len(b) < syncHeader && len(bytes.Trim(b, "\x00")) == 0:
			c.size = len(b) // no header fits, so zeros fill the block
		case !c.intact:
			s.broken = true
		case s.broken:
			s.afterBreak(c, log)
		}
		if !s.broken {
			s.intact += uint64(c.size)
		}
		if c.size == 0 || c.trailer {
			return c.trailer
		}
		b = b[c.size:]
	}
	return false
}

// afterBreak looks for proof of damage in an intact chunk that follows a broken one.
func (s *recordScan) afterBreak(c chunk, log uint32) {
	if log == 0 {
		// Each record of a manifest is synced before the next one starts.
		s.damaged = s.damaged || c.first
		return
	}
	// Pebble's offset leaves out full blocks, so it can be far too low, but each change is a
	// finished sync. The first sync may have begun before the broken chunk was written. The
	// second sync began after the first had ended, so it covers the broken chunk.
	if s.offsets == 0 || c.syncOffset > s.offset {
		s.offsets, s.offset = s.offsets+1, c.syncOffset
	}
	s.damaged = s.damaged || s.offsets > 2 || c.syncOffset > s.intact
}
