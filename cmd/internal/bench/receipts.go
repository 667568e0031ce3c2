package bench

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

// This file writes the receipts of acknowledged commands to a file, for 'ringmaster audit'.

// Receipts writes receipts, one JSON object per line. It is safe for concurrent use. A nil File
// discards them.
type Receipts struct {
	mu     sync.Mutex
	file   *os.File
	buffer *bufio.Writer
	lines  *json.Encoder
	err    error
}

// CreateReceipts creates the file. Without a name, it returns nil.
func CreateReceipts(name string) (*Receipts, error) {
	if name == "" {
		return nil, nil
	}
	file, err := os.Create(name)
	if err != nil {
		return nil, exit.Errorf(exit.Usage, "--receipts: %w", err)
	}
	r := &Receipts{file: file, buffer: bufio.NewWriterSize(file, 1<<16)}
	r.lines = json.NewEncoder(r.buffer)
	return r, nil
}

// Add writes a receipt. [Receipts.Close] returns the first error.
func (f *Receipts) Add(receipt actors.Receipt) {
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
func (f *Receipts) Close() error {
	if f == nil {
		return nil
	}
	if err := errors.Join(f.err, f.buffer.Flush(), f.file.Close()); err != nil {
		return fmt.Errorf("write the receipts: %w", err)
	}
	return nil
}
