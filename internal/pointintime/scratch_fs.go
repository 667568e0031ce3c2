package pointintime

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"os"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// scratchFS holds the files of a [scratch]. The rows may come from an encrypted backup, or be erased later, so they
// must not outlive the process. Each table is a temporary file without a name, encrypted with a key that exists only
// in memory. The directory and all other files are in memory.
type scratchFS struct {
	vfs.FS
	// tables maps names to their *sealedFile.
	tables sync.Map
}

// Create implements vfs.FS.
func (fs *scratchFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	entry, err := fs.FS.Create(name, category)
	if err != nil || !strings.HasSuffix(name, ".sst") {
		return entry, err
	}
	content, err := newSealedFile()
	if err != nil {
		entry.Close()
		return nil, err
	}
	fs.tables.Store(name, content)
	return tableFile{entry, content}, nil
}

// Open implements vfs.FS.
func (fs *scratchFS) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	entry, err := fs.FS.Open(name, options...)
	if content, isTable := fs.tables.Load(name); isTable && err == nil {
		return tableFile{entry, content.(*sealedFile)}, nil
	}
	return entry, err
}

// Remove implements vfs.FS.
func (fs *scratchFS) Remove(name string) error {
	if content, isTable := fs.tables.LoadAndDelete(name); isTable {
		content.(*sealedFile).remove()
	}
	return fs.FS.Remove(name)
}

func (fs *scratchFS) removeTables() {
	for _, content := range fs.tables.Range {
		content.(*sealedFile).remove()
	}
}

// tableFile is an empty file in memory, except for the methods through which Pebble reaches a table's content.
type tableFile struct {
	vfs.File
	content *sealedFile
}

// Write encrypts p in place, which vfs.File allows.
func (f tableFile) Write(p []byte) (int, error) {
	c := f.content
	c.crypt(p, c.size)
	n, err := c.file.Write(p)
	c.size += int64(n)
	return n, err
}

func (f tableFile) ReadAt(p []byte, offset int64) (int, error) {
	n, err := f.content.file.ReadAt(p, offset)
	f.content.crypt(p[:n], offset)
	return n, err
}

func (f tableFile) Stat() (vfs.FileInfo, error) {
	info, err := f.File.Stat()
	return sizedInfo{info, f.content.size}, err
}

type sizedInfo struct {
	vfs.FileInfo
	size int64
}

func (i sizedInfo) Size() int64 { return i.size }

// sealedFile is written once, from start to end, under a key of its own.
type sealedFile struct {
	file   *os.File
	cipher cipher.Block
	size   int64
}

func newSealedFile() (*sealedFile, error) {
	key := make([]byte, 32)
	rand.Read(key) // never fails
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	file, err := os.CreateTemp("", ".ringmaster-rows-*")
	if err != nil {
		return nil, err
	}
	_ = os.Remove(file.Name()) // Windows refuses, so remove tries again
	return &sealedFile{file: file, cipher: block}, nil
}

// crypt encrypts or decrypts the data at an offset.
func (f *sealedFile) crypt(data []byte, offset int64) {
	var counter, skipped [aes.BlockSize]byte
	binary.BigEndian.PutUint64(counter[8:], uint64(offset/aes.BlockSize))
	stream := cipher.NewCTR(f.cipher, counter[:])
	stream.XORKeyStream(skipped[:], skipped[:offset%aes.BlockSize])
	stream.XORKeyStream(data, data)
}

func (f *sealedFile) remove() {
	f.file.Close()
	_ = os.Remove(f.file.Name())
}
