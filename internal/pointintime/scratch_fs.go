package pointintime

import (
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/ringmaster/ringmaster/internal/files"
)

// scratchFS holds the files of a [scratch]. Each table is a [files.Temporary]. The directory and all other files are in
// memory.
type scratchFS struct {
	vfs.FS
	// tables maps names to their *files.Temporary.
	tables sync.Map
}

// Create implements vfs.FS.
func (fs *scratchFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	entry, err := fs.FS.Create(name, category)
	if err != nil || !strings.HasSuffix(name, ".sst") {
		return entry, err
	}
	content, err := files.NewTemporary("")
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
		return tableFile{entry, content.(*files.Temporary)}, nil
	}
	return entry, err
}

// Remove implements vfs.FS.
func (fs *scratchFS) Remove(name string) error {
	if content, isTable := fs.tables.LoadAndDelete(name); isTable {
		content.(*files.Temporary).Close()
	}
	return fs.FS.Remove(name)
}

func (fs *scratchFS) removeTables() {
	for _, content := range fs.tables.Range {
		content.(*files.Temporary).Close()
	}
}

// tableFile is an empty file in memory, except for the methods through which Pebble reaches a table's content.
type tableFile struct {
	vfs.File
	content *files.Temporary
}

func (f tableFile) Write(p []byte) (int, error) { return f.content.Write(p) }

func (f tableFile) ReadAt(p []byte, offset int64) (int, error) { return f.content.ReadAt(p, offset) }

func (f tableFile) Stat() (vfs.FileInfo, error) {
	info, err := f.File.Stat()
	return sizedInfo{info, f.content.Size()}, err
}

type sizedInfo struct {
	vfs.FileInfo
	size int64
}

func (i sizedInfo) Size() int64 { return i.size }
