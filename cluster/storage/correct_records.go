package storage

import (
	"bytes"
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/ringmaster/ringmaster/cluster/storage/internal/parity"
)

// correctRecords undoes flipped bits in the synced part of a log, or of a manifest with the number 0, at most one bit per chunk.
// It changes the file only if that makes all of this part intact, and reports whether it did.
func correctRecords(fsys FS, path string, log uint32, synced uint64) bool {
	data, err := readFile(fsys, path)
	if err != nil || uint64(len(data)) < synced {
		return false
	}
	corrected := map[int][]byte{} // blocks by their offset
	for at := 0; at < int(synced); at += blockBytes {
		block := data[at:min(at+blockBytes, int(synced))]
		for intact := intactBytes(block, log); intact < len(block); intact = intactBytes(block, log) {
			if !correctChunk(block, intact, log) {
				return false
			}
			corrected[at] = block
		}
	}
	if len(corrected) == 0 {
		return false
	}
	f, err := fsys.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return false
	}
	for at, block := range corrected {
		_, writeErr := f.WriteAt(block, int64(at))
		err = errors.Join(err, writeErr)
	}
	return errors.Join(err, f.SyncData(), f.Close()) == nil
}

// intactBytes returns the length of a block's intact beginning.
func intactBytes(block []byte, log uint32) int {
	var s recordScan
	s.scanBlock(block, log)
	return int(s.intact)
}

// correctChunk flips the one bit that makes the chunk at an offset of a block intact, if there is one.
func correctChunk(block []byte, at int, log uint32) bool {
	b := block[at:]
	// A header says which bytes the checksum covers, so its bits must be tried one by one.
	for bit := range 8 * min(len(b), syncHeader) {
		b[bit/8] ^= 1 << (bit % 8)
		if intactBytes(block, log) > at {
			return true
		}
		b[bit/8] ^= 1 << (bit % 8)
	}
	size := parseChunk(b, log).size
	if size == 0 {
		return false
	}
	covered := bytes.Clone(b[6:size])
	if !parity.CorrectBit(covered, parity.Unmask(b)) {
		return false
	}
	copy(b[6:], covered)
	return intactBytes(block, log) > at
}
