package archive

import (
	"context"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/ringmaster/ringmaster/internal/backups"
)

// Memory is a Store for simulations and tests.
type Memory struct {
	mu    sync.Mutex
	files map[string][]byte
}

// NewMemory returns an empty store.
func NewMemory() *Memory { return &Memory{files: map[string][]byte{}} }

// Put implements Store.
func (m *Memory) Put(_ context.Context, key string, content []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.files[key] = content
	return nil
}

// List implements Store.
func (m *Memory) List(_ context.Context, folder string) (files []backups.Object, folders []string, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	prefix := strings.TrimPrefix(folder+"/", "/")
	for _, key := range slices.Sorted(maps.Keys(m.files)) {
		rest, below := strings.CutPrefix(key, prefix)
		if name, _, nested := strings.Cut(rest, "/"); below && nested {
			folders = append(folders, prefix+name)
		} else if below {
			files = append(files, backups.Object{Key: key, Size: int64(len(m.files[key]))})
		}
	}
	return files, slices.Compact(folders), nil
}

// Read implements Store.
func (m *Memory) Read(_ context.Context, o backups.Object, length int64) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	content, found := m.files[o.Key]
	if !found {
		return nil, &fs.PathError{Op: "read", Path: o.Key, Err: fs.ErrNotExist}
	}
	return content[:min(length, int64(len(content)))], nil
}

// Remove implements Store.
func (m *Memory) Remove(_ context.Context, key string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.files, key)
	return nil
}
