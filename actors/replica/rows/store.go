package rows

import "errors"

// Store is a node's disk: an ordered map of byte strings with one queue of writes.
// cluster/storage implements it on Pebble, and the package memstore in memory, with
// crashes.
//
// Writes take effect in the order of Submit, each one whole or not at all. After a power loss, a
// prefix of that order remains. It includes every Sync write whose Done was called.
type Store interface {
	// Get returns the value at key as of the writes whose Done was called. The
	// caller may keep and change the value.
	Get(key []byte) (value []byte, found bool, err error)
	// Scan visits the rows with from <= key < to in order until visit returns an error, which
	// Scan returns. Key and value are valid during visit only. The scan sees one consistent
	// state, without concurrent writes.
	Scan(from, to []byte, visit func(key, value []byte) error) error
	// ScanBack is Scan in descending order.
	ScanBack(from, to []byte, visit func(key, value []byte) error) error
	// Snapshot returns an unchanging view of the rows; close it soon.
	Snapshot() Snapshot
	// Submit queues a write and returns at once. Any goroutine may call it;
	// calls from one goroutine keep their order.
	Submit(w *Write)
}

// Snapshot is an unchanging view of a Store.
type Snapshot interface {
	Get(key []byte) (value []byte, found bool, err error)
	// Scan is Store's Scan.
	Scan(from, to []byte, visit func(key, value []byte) error) error
	Close() error
}

// ErrStop is for a visit function that has seen enough: it ends the scan.
var ErrStop = errors.New("scan stopped")

// Write is one atomic change of the store. The store owns it and the bytes it
// refers to from Submit on.
type Write struct {
	Ops []Op
	// Sync asks for durability before Done.
	Sync bool
	// Done is called once, in the order of the writes: with nil when the write
	// is visible to Get and Scan and, if Sync, durable together with every earlier write; otherwise
	// with an error. After an error the store accepts nothing more: the node must stop. Done must not
	// block. May be nil.
	Done func(error)
}

// OpKind is what one Op does.
type OpKind uint8

// The kinds of Op.
const (
	// Put sets Key to Value.
	Put OpKind = iota
	// Delete removes Key.
	Delete
	// DeleteRange removes every row with Key <= k < Value.
	DeleteRange
	// Lose gives Key a value that cannot be read, as if the disk had damaged it; see [Damage]. It is for a row
	// whose new value depends on a damaged row. Only a store that has reported damage gets this operation.
	Lose
)

// Op is one step of a Write; the steps are applied in order.
type Op struct {
	Kind  OpKind
	Key   []byte
	Value []byte
	// Splice completes the value of a put. Only a [Splicer] gets operations with a splice.
	Splice *Splice
}
