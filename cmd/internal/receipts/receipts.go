// Package receipts writes the receipts of acknowledged commands to a file, for 'ringmaster audit'.
package receipts

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"sync"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
)

// File writes receipts, one JSON object per line. It is safe for concurrent use. A nil File
// discards them.
type File struct {
	mu     sync.Mutex
	file   *os.File
	buffer *bufio.Writer
	lines  *json.Encoder
	err    error
}

// Create creates the file. Without a name, it returns nil.
func Create(name string) (*File, error) {
	if name == "" {
		return nil, nil
	}
	file, err := os.Create(name)
	if err != nil {
		return nil, exit.Errorf(exit.Usage, "--receipts: %w", err)
	}
	r := &File{file: file, buffer: bufio.NewWriterSize(file, 1<<16)}
	r.lines = json.NewEncoder(r.buffer)
	return r, nil
}

// Add writes a receipt. [File.Close] returns the first error.
func (f *File) Add(receipt actors.Receipt) {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err == nil {
		f.err = f.lines.Encode(receipt)
	}
}

// Close flushes and closes the file.
func (f *File) Close() error {
	if f == nil {
		return nil
	}
	if err := errors.Join(f.err, f.buffer.Flush(), f.file.Close()); err != nil {
		return fmt.Errorf("write the receipts: %w", err)
	}
	return nil
}
