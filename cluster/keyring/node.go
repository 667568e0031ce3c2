package keyring

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/internal/files"
)

const (
	// reloadInterval is how often a node checks its key file for changes.
	reloadInterval = 2 * time.Second
	// keysMax limits the keys: a node tries all of them for a message that it cannot
	// decrypt.
	keysMax = 8
)

// Errors of changes.
var (
	ErrNotEncrypted = errors.New("gossip is not encrypted; to encrypt it, restart all nodes with the same --gossip-key-file")
	ErrNoKey        = errors.New("no such gossip key")
)

// Keys are the keys that gossip uses; the first one encrypts. [gossip.Gossip] implements it.
type Keys interface {
	Keys() [][]byte
	SetKeys(keys [][]byte) error
}

// Node manages the gossip keys of one node. Its methods are safe for concurrent use.
type Node struct {
	keys   Keys
	file   string
	logger *slog.Logger

	mu sync.Mutex
	// text is the content of the key file that was last read or written. A difference means that the file was
	// edited from outside.
	text []byte
	// unwritable is the error of the last write.
	unwritable error
}

// NewNode returns the keyring of a node. file is its key file; empty: it has none.
func NewNode(keys Keys, file string, logger *slog.Logger) *Node {
	n := &Node{keys: keys, file: file, logger: logger}
	if file != "" {
		n.text, _ = files.ReadText(file) // a later change is noticed in any case
	}
	return n
}

// IDs returns the IDs of the keys; the first one encrypts.
func (n *Node) IDs() []string {
	ids := []string{}
	for _, key := range n.keys.Keys() {
		ids = append(ids, gossip.KeyID(key))
	}
	return ids
}

// Key returns the key with an ID, or nil.
func (n *Node) Key(id string) []byte {
	keys := n.keys.Keys()
	if i := indexOf(keys, id); i >= 0 {
		return keys[i]
	}
	return nil
}

func indexOf(keys [][]byte, id string) int {
	return slices.IndexFunc(keys, func(key []byte) bool { return gossip.KeyID(key) == strings.ToLower(id) })
}

// Add adds a key for decryption.
func (n *Node) Add(key []byte) error {
	return n.change(func(keys [][]byte) ([][]byte, error) {
		if slices.ContainsFunc(keys, func(k []byte) bool { return bytes.Equal(k, key) }) {
			return keys, nil
		}
		if len(keys) >= keysMax {
			return nil, fmt.Errorf("there are %d gossip keys already; remove unused ones: 'ringmaster keyring list' shows them", len(keys))
		}
		return append(keys, key), nil
	})
}

// Use encrypts with a key.
func (n *Node) Use(id string) error {
	return n.change(func(keys [][]byte) ([][]byte, error) {
		i := indexOf(keys, id)
		if i < 0 {
			return nil, fmt.Errorf("%w: %s; add it first", ErrNoKey, id)
		}
		key := keys[i]
		return slices.Insert(slices.Delete(keys, i, i+1), 0, key), nil
	})
}

// Remove removes a key that does not encrypt.
func (n *Node) Remove(id string) error {
	return n.change(func(keys [][]byte) ([][]byte, error) {
		switch i := indexOf(keys, id); i {
		case -1:
			return keys, nil
		case 0:
			return nil, fmt.Errorf("key %s encrypts; use another one first", id)
		default:
			return slices.Delete(keys, i, i+1), nil
		}
	})
}

// change stores the new keys before it uses them. If it cannot store them, the node uses
// them until it stops; see NotStored.
func (n *Node) change(edit func(keys [][]byte) ([][]byte, error)) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	before := n.keys.Keys()
	if len(before) == 0 {
		return ErrNotEncrypted
	}
	next, err := edit(slices.Clone(before))
	if err != nil {
		return err
	}
	if n.file != "" && !n.stored(next) {
		text := gossip.FormatKeys(next)
		n.unwritable = files.Replace(n.file, text, 0o600)
		if n.unwritable == nil {
			n.text = text
		} else {
			n.logger.Error("cannot store the gossip keys; a restart brings back the old ones", "file", n.file, "error", n.unwritable)
		}
	}
	return n.set(before, next)
}

// set uses other keys.
func (n *Node) set(before, next [][]byte) error {
	if slices.EqualFunc(before, next, bytes.Equal) {
		return nil
	}
	if err := n.keys.SetKeys(next); err != nil {
		return err
	}
	n.logger.Info("gossip keys changed", "encrypts", gossip.KeyID(next[0]), "keys", strings.Join(n.IDs(), " "))
	return nil
}

// stored reports whether the key file has these keys.
func (n *Node) stored(keys [][]byte) bool {
	text, err := files.ReadText(n.file)
	if err != nil {
		return false
	}
	found, err := gossip.ParseKeys(string(text))
	return err == nil && slices.EqualFunc(found, keys, bytes.Equal)
}

// NotStored returns why the node will have other keys after a restart; empty: it will have
// the same ones.
func (n *Node) NotStored() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	keys := n.keys.Keys()
	switch {
	case len(keys) == 0:
		return ""
	case n.file == "":
		return "the node was started with --gossip-key; start it with these keys the next time"
	case n.stored(keys):
		return ""
	case n.unwritable != nil:
		return n.unwritable.Error() + "; put these keys into the file"
	}
	return n.file + " has other keys"
}

// Reload uses the keys of the key file if the file was edited from outside. After an error, the keys stay
// as they are.
func (n *Node) Reload() (changed bool, err error) {
	if n.file == "" {
		return false, nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	text, err := files.ReadText(n.file)
	if err != nil {
		return false, fmt.Errorf("gossip keys: %w; the previous keys stay in use", err)
	}
	if bytes.Equal(text, n.text) {
		return false, nil
	}
	n.text = text
	next, err := gossip.ParseKeys(string(text))
	if err != nil {
		return false, fmt.Errorf("gossip keys in %s: %w; the previous keys stay in use", n.file, err)
	}
	before := n.keys.Keys()
	if len(before) == 0 {
		return false, ErrNotEncrypted
	}
	return !slices.EqualFunc(before, next, bytes.Equal), n.set(before, next)
}

// Follow reloads the key file whenever it changes, until the context ends.
func (n *Node) Follow(ctx context.Context) {
	if n.file == "" {
		return
	}
	ticker := time.NewTicker(reloadInterval)
	defer ticker.Stop()
	reported := ""
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		problem := ""
		if _, err := n.Reload(); err != nil {
			problem = err.Error()
		}
		if problem != "" && problem != reported {
			n.logger.Error("cannot reload the gossip keys", "error", problem)
		}
		reported = problem
	}
}
