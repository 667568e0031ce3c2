package gossip

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
)

// Keys are rotated without interruption: AddKey on all nodes, then UseKey on all, then RemoveKey
// on all. A node that started without a key cannot get one.

var errNoKeys = errors.New("gossip is not encrypted; restart all nodes with --gossip-key")

// AddKey adds a key of 16, 24 or 32 bytes for decryption.
func (g *Gossip) AddKey(key []byte) error {
	if g.keyring == nil {
		return errNoKeys
	}
	if err := g.keyring.AddKey(key); err != nil {
		return fmt.Errorf("add a gossip key: %w", err)
	}
	return nil
}

// UseKey encrypts with a known key from now on.
func (g *Gossip) UseKey(key []byte) error {
	if g.keyring == nil {
		return errNoKeys
	}
	if err := g.keyring.UseKey(key); err != nil {
		return fmt.Errorf("use a gossip key: %w; add it first", err)
	}
	return nil
}

// RemoveKey removes a key that is not used for encryption.
func (g *Gossip) RemoveKey(key []byte) error {
	if g.keyring == nil {
		return errNoKeys
	}
	g.keyChange.Lock()
	defer g.keyChange.Unlock()
	if bytes.Equal(key, g.keyring.GetPrimaryKey()) {
		return errors.New("remove a gossip key: it encrypts; use another one first")
	}
	return g.keepKeys(func(k []byte) bool { return !bytes.Equal(k, key) })
}

// Keys returns the keys in use. The first one encrypts.
func (g *Gossip) Keys() [][]byte {
	if g.keyring == nil {
		return nil
	}
	return slices.Clone(g.keyring.GetKeys())
}

// SetKeys replaces all keys. The first one encrypts.
func (g *Gossip) SetKeys(keys [][]byte) error {
	if g.keyring == nil {
		return errNoKeys
	}
	if len(keys) == 0 {
		return errors.New("set the gossip keys: none was given")
	}
	for _, key := range keys {
		if !keyLength(len(key)) {
			return fmt.Errorf("set the gossip keys: %w", errKeyForm)
		}
	}
	g.keyChange.Lock()
	defer g.keyChange.Unlock()
	for _, key := range keys {
		if err := g.keyring.AddKey(key); err != nil {
			return fmt.Errorf("set the gossip keys: %w", err)
		}
	}
	if err := g.keyring.UseKey(keys[0]); err != nil {
		return fmt.Errorf("set the gossip keys: %w", err)
	}
	return g.keepKeys(func(k []byte) bool {
		return slices.ContainsFunc(keys, func(key []byte) bool { return bytes.Equal(k, key) })
	})
}

// keepKeys removes the other keys. memberlist removes a key by shifting the later ones, in a
// slice that its other goroutines may be reading. So only the last key is ever removed, and keys
// that came after a removed one are added again. The first key must stay.
func (g *Gossip) keepKeys(keep func(key []byte) bool) error {
	var again [][]byte
	keys := g.Keys()
	for slices.ContainsFunc(keys, func(k []byte) bool { return !keep(k) }) {
		last := keys[len(keys)-1]
		if err := g.keyring.RemoveKey(last); err != nil {
			return fmt.Errorf("remove a gossip key: %w", err)
		}
		if keep(last) {
			again = append(again, last)
		}
		keys = keys[:len(keys)-1]
	}
	for _, key := range slices.Backward(again) {
		if err := g.keyring.AddKey(key); err != nil {
			return fmt.Errorf("add a gossip key: %w", err)
		}
	}
	return nil
}
