package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/ulid"
	"github.com/ringmaster/ringmaster/messages"
)

// FormatVersion is the newest store format that this program can read. It writes the
// oldest one for the identity's feature level, so that an older program can open the
// store until the upgrade is finalized.
const FormatVersion = 7

// engineFormats are the formats of Pebble's files for each format version, starting at 1.
// A new format of the library needs a new version here.
var engineFormats = [FormatVersion]pebble.FormatMajorVersion{ //nolint:gochecknoglobals // constant
	pebble.FormatValueSeparation, pebble.FormatValueSeparation, pebble.FormatValueSeparation, pebble.FormatValueSeparation,
	pebble.FormatValueSeparation, pebble.FormatValueSeparation, pebble.FormatValueSeparation,
}

// formatFor returns the format version for a node's feature level.
func formatFor(id *messages.Identity) uint32 { return max(id.GetLevel(), 1) }

// The node's own rows.
const (
	prefixNode  = 0x01
	rowVersion  = 'v'
	rowIdentity = 'i'
	// prefixLogs is the first byte of the rows that replicas have in common.
	prefixLogs = 0x03
	// prefixUnused is the first byte that starts no row; see package actors/replica/rows.
	prefixUnused = 0x05
	// prefixEnd is higher than every row of a store.
	prefixEnd = 0xff
)

// magic starts the version row, to distinguish the store from other programs' Pebble
// stores.
const magic = "ringmaster store\x00"

func versionKey() []byte  { return []byte{prefixNode, rowVersion} }
func identityKey() []byte { return []byte{prefixNode, rowIdentity} }

func encodeVersion(version uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte(magic), version)
}

func decodeVersion(row []byte) (uint32, error) {
	if len(row) != len(magic)+4 || string(row[:len(magic)]) != magic {
		return 0, errors.New("the version row is not from Ringmaster")
	}
	return binary.BigEndian.Uint32(row[len(magic):]), nil
}

func encodeIdentity(id *messages.Identity) ([]byte, error) {
	return proto.MarshalOptions{Deterministic: true}.Marshal(id)
}

func decodeIdentity(row []byte) (*messages.Identity, error) {
	id := &messages.Identity{}
	if err := proto.Unmarshal(row, id); err != nil {
		return nil, fmt.Errorf("the identity row is corrupt: %w", err)
	}
	if id.GetNodeId() == "" || id.GetStoreId() == "" {
		return nil, errors.New("the identity row has no node ID")
	}
	return id, nil
}

// identity is the node's identity. Updates are applied in the order in which they are
// submitted, and become visible when they are durable.
type identity struct {
	mu sync.Mutex
	// latest includes every submitted update, durable only the synced updates.
	latest, durable *messages.Identity
}

// format returns the store's durable format version.
func (i *identity) format() uint32 {
	i.mu.Lock()
	defer i.mu.Unlock()
	return formatFor(i.durable)
}

func (i *identity) get() *messages.Identity {
	i.mu.Lock()
	defer i.mu.Unlock()
	return proto.CloneOf(i.durable)
}

// change passes the write of an update to submit, which must not block. No other update
// can be made in the meantime.
func (i *identity) change(update func(*messages.Identity), submit func(*rows.Write, *messages.Identity)) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	next := proto.CloneOf(i.latest)
	update(next)
	row, err := encodeIdentity(next)
	if err != nil {
		return err
	}
	i.latest = next
	ops := []rows.Op{{Key: identityKey(), Value: row}}
	if version := formatFor(next); version != formatFor(i.durable) {
		ops = append(ops, rows.Op{Key: versionKey(), Value: encodeVersion(version)})
	}
	submit(&rows.Write{Sync: true, Ops: ops}, next)
	return nil
}

func (i *identity) set(id *messages.Identity) {
	i.mu.Lock()
	i.durable = id
	i.mu.Unlock()
}

// UpdateIdentity changes the node's identity, and returns when the change is durable.
func (e *Engine) UpdateIdentity(update func(*messages.Identity)) error {
	var write *rows.Write
	var next *messages.Identity
	if err := e.identity.change(update, func(w *rows.Write, id *messages.Identity) { write, next = w, id }); err != nil {
		return err
	}
	if err := e.Commit([]*rows.Write{write}, true); err != nil {
		return err
	}
	e.identity.set(next)
	return nil
}

// boot reads the node's identity, or creates it on the first start, and increments the
// boot number.
func (e *Engine) boot() error {
	row, found, err := e.Get(versionKey())
	if err != nil {
		return err
	}
	var id *messages.Identity
	if found {
		id, err = e.known(row)
	} else {
		id, err = e.unknown()
	}
	if err == nil {
		err = e.readNumber()
	}
	if err != nil {
		return err
	}
	id.Boot++
	value, err := encodeIdentity(id)
	if err != nil {
		return err
	}
	e.identity.latest, e.identity.durable = id, id
	err = e.Commit([]*rows.Write{{Ops: []rows.Op{
		{Key: versionKey(), Value: encodeVersion(formatFor(id))},
		{Key: identityKey(), Value: value},
	}}}, true)
	if err == nil {
		err = e.db.RatchetFormatMajorVersion(engineFormats[formatFor(id)-1])
	}
	if err != nil || found {
		return err
	}
	// Pebble starts a new store's first log in its oldest format, in which corruption
	// looks like the end of the log: acknowledged writes after it would disappear without
	// an error. A flush starts a log in the newest format.
	return e.db.Flush()
}

// readNumber reads the number of the newest synced write.
func (e *Engine) readNumber() error {
	row, found, err := e.Get(numberKey())
	if err != nil {
		return err
	}
	if err := e.numbers.read(row, found); err != nil {
		return &Error{Kind: Corrupt, Dir: e.cfg.Dir, What: "the store is corrupt", Next: nextReplace, Err: err}
	}
	return nil
}

// known checks the format of an existing store, and reads its identity.
func (e *Engine) known(versionRow []byte) (*messages.Identity, error) {
	version, err := decodeVersion(versionRow)
	if err != nil {
		return nil, &Error{Kind: NotOurs, Dir: e.cfg.Dir, What: "the directory has the store of another program", Next: nextEmpty, Err: err}
	}
	if version > FormatVersion {
		return nil, &Error{
			Kind: TooNew, Dir: e.cfg.Dir, Next: nextNewer,
			What: fmt.Sprintf("it has format %d, but this program supports formats up to %d, "+
				"because the upgrade to a newer version was finalized", version, FormatVersion),
		}
	}
	row, found, err := e.Get(identityKey())
	if err != nil {
		return nil, err
	}
	if !found {
		err = errors.New("the identity row is missing")
	}
	var id *messages.Identity
	if err == nil {
		id, err = decodeIdentity(row)
	}
	if err != nil {
		return nil, &Error{Kind: Corrupt, Dir: e.cfg.Dir, What: "the store is corrupt", Next: nextReplace, Err: err}
	}
	return id, nil
}

// unknown creates the identity of a store without a version row, which must be empty.
func (e *Engine) unknown() (*messages.Identity, error) {
	full := errors.New("not empty")
	ours := false
	err := e.Scan(nil, []byte{prefixEnd}, func(key, _ []byte) error {
		ours = key[0] >= prefixNode && key[0] < prefixUnused
		return full
	})
	if ours || (err == nil && e.hadTables) {
		return nil, &Error{Kind: Corrupt, Dir: e.cfg.Dir, What: "the store is corrupt: its version row is missing", Next: nextReplace}
	}
	if errors.Is(err, full) {
		return nil, &Error{Kind: NotOurs, Dir: e.cfg.Dir, What: "the directory has the store of another program", Next: nextEmpty}
	}
	if err != nil {
		return nil, err
	}
	node, err := ulid.New(e.cfg.Now().UnixMilli(), e.cfg.Random)
	if err != nil {
		return nil, err
	}
	store, err := ulid.New(e.cfg.Now().UnixMilli(), e.cfg.Random)
	if err != nil {
		return nil, err
	}
	return &messages.Identity{NodeId: node, StoreId: store}, nil
}
