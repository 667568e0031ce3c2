package rows

// Bulk is a large write that is built in parts, outside the store's queue. It ends with Submit
// or Discard. Its methods return at once, and are called by one goroutine at a time.
type Bulk interface {
	// Add appends puts. Their keys must ascend throughout the bulk. done is called, in the order
	// of the calls, when the bulk has room for more; it is otherwise like Write.Done.
	Add(puts []Op, done func(error))
	// Submit queues all puts as one write without Sync; see Store.
	Submit()
	// Discard drops the puts.
	Discard()
}

// NewBulk starts a bulk write. A store with a method NewBulk provides its own, which can bypass
// its write-ahead log. For any other store, the puts are collected in memory.
func NewBulk(s Store) Bulk {
	if own, ok := s.(interface{ NewBulk() Bulk }); ok {
		return own.NewBulk()
	}
	return &memoryBulk{store: s}
}

type memoryBulk struct {
	store Store
	puts  []Op
}

// Add implements Bulk.
func (b *memoryBulk) Add(puts []Op, done func(error)) {
	b.puts = append(b.puts, puts...)
	b.store.Submit(&Write{Done: done})
}

// Submit implements Bulk.
func (b *memoryBulk) Submit() { b.store.Submit(&Write{Ops: b.puts}) }

// Discard implements Bulk.
func (b *memoryBulk) Discard() { b.puts = nil }
