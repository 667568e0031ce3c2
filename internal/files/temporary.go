package files

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"os"
)

// Temporary is a file for users' data that must not outlive the process: the data may come from an encrypted backup, or be
// erased later. The file is encrypted with a key that exists only in memory. Where the system allows it, the file has no name.
//
// The file only grows, so no part of its key stream encrypts two values. One goroutine at a time writes. Any number of
// goroutines may read what was written before.
type Temporary struct {
	file   *os.File
	cipher cipher.Block
	size   int64
	// buffer has the encrypted piece that is being written.
	buffer [pieceBytes]byte
}

// pieceBytes is how much of a write is encrypted at a time.
const pieceBytes = 32 << 10

// NewTemporary returns an empty file in dir or, if dir is empty, in the default directory for temporary files.
func NewTemporary(dir string) (*Temporary, error) {
	file, err := os.CreateTemp(dir, ".ringmaster-rows-*")
	if err != nil {
		return nil, err
	}
	_ = os.Remove(file.Name()) // Windows refuses, so Close tries again
	return &Temporary{file: file, cipher: newCipher()}, nil
}

func newCipher() cipher.Block {
	key := make([]byte, 32)
	rand.Read(key)                 // never fails
	block, _ := aes.NewCipher(key) // fails only for a key of another size
	return block
}

// Size returns the number of bytes in the file.
func (t *Temporary) Size() int64 { return t.size }

// Write appends to the file.
func (t *Temporary) Write(p []byte) (written int, err error) {
	stream := t.streamAt(t.size)
	for written < len(p) && err == nil {
		piece := t.buffer[:min(len(p)-written, pieceBytes)]
		stream.XORKeyStream(piece, p[written:written+len(piece)])
		var n int
		n, err = t.file.Write(piece)
		written += n
	}
	t.size += int64(written)
	return written, err
}

// ReadAt implements io.ReaderAt.
func (t *Temporary) ReadAt(p []byte, offset int64) (int, error) {
	n, err := t.file.ReadAt(p, offset)
	if n > 0 {
		t.streamAt(offset).XORKeyStream(p[:n], p[:n])
	}
	return n, err
}

// streamAt returns the key stream from an offset on.
func (t *Temporary) streamAt(offset int64) cipher.Stream {
	var counter, skipped [aes.BlockSize]byte
	binary.BigEndian.PutUint64(counter[8:], uint64(offset/aes.BlockSize))
	stream := cipher.NewCTR(t.cipher, counter[:])
	stream.XORKeyStream(skipped[:], skipped[:offset%aes.BlockSize])
	return stream
}

// Close deletes the file.
func (t *Temporary) Close() {
	t.file.Close()
	_ = os.Remove(t.file.Name())
}
