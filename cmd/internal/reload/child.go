package reload

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// childVariable marks the watcher's child, and has its [Child] as JSON.
const childVariable = "RINGMASTER_WATCHED_BY"

// Child is what a watcher tells the program that it starts. The two may have different versions of Ringmaster, so
// the fields must stay compatible.
type Child struct {
	// Work is the watcher's directory, which lasts as long as the watcher.
	Work string `json:"work"`
	// Program is what the user typed to start the watcher.
	Program string `json:"program"`
	// Commands are those of the watcher. The child suggests them, but its own build lacks them.
	Commands term.Outline `json:"commands"`
	// Changed is when the watcher noticed the change that led to this process.
	Changed time.Time `json:"changed"`
}

// FindChild returns nil unless a watcher has started this process.
func FindChild(getenv func(string) (string, bool)) (*Child, error) {
	text, _ := getenv(childVariable)
	if text == "" {
		return nil, nil
	}
	c := &Child{}
	if err := json.Unmarshal([]byte(text), c); err != nil {
		return nil, fmt.Errorf("%s: %w", childVariable, err)
	}
	return c, nil
}

// Context returns a context that also ends when the watcher closes the child's standard input. Unlike a signal, that
// works on every system, and happens even if the watcher is killed.
func (c *Child) Context(ctx context.Context) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		_, _ = io.Copy(io.Discard, os.Stdin) // an error also means that the watcher is gone
	}()
	return ctx
}

// DataDir is the data directory for a command line without one.
func (c *Child) DataDir() string { return filepath.Join(c.Work, "data") }

func (c *Child) addrFile() string { return filepath.Join(c.Work, "addr") }

// KeepAddr stores the cluster's address for the next child.
func (c *Child) KeepAddr(addr string) error { return os.WriteFile(c.addrFile(), []byte(addr), 0o600) }

// PreviousAddr returns the address that a child has stored, or "".
func (c *Child) PreviousAddr() string {
	addr, _ := os.ReadFile(c.addrFile())
	return string(addr)
}
