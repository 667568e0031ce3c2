package workflow

import (
	"bytes"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
)

// cache is what the activation of a run keeps between turns.
type cache struct {
	journal *journal.Journal
	// function is nil while the journal is short, and after the function has parked the run.
	function *coroutine
	// nonce and revision identify the state that the cache belongs to.
	nonce    []byte
	revision uint64
}

// itemMemory is about what a function holds for each item of a map.
const itemMemory = 64

// MemoryBytes implements library.Sized.
func (c *cache) MemoryBytes() int {
	size := c.journal.MemoryBytes()
	if c.function != nil {
		size += c.function.memoryBytes() + min(int(c.journal.Items)*itemMemory, retainedMax)
	}
	return size
}

// Close implements library.Closer.
func (c *cache) Close() { c.dropFunction() }

// load returns the cache of a run, with its whole journal. A long journal makes the turn yield, so call load
// before any effect.
func load(tx journal.Tx) *cache {
	engine := actors.ForLibrary(tx)
	state := tx.State
	c, _ := (*engine.Cache()).(*cache)
	if c == nil || c.revision != state.GetRevision() || !bytes.Equal(c.nonce, state.GetNonce()) {
		c = &cache{journal: &journal.Journal{}}
		c.keep(tx)
	}
	for !c.journal.Load(tx) {
		engine.Yield()
	}
	return c
}

// keep leaves the cache for the turn that follows the current state.
func (c *cache) keep(tx journal.Tx) {
	c.nonce = tx.State.GetNonce()
	c.revision = tx.State.GetRevision()
	*actors.ForLibrary(tx).Cache() = c
}

// take removes the cache from the activation, so that the changes of a turn that fails never reach the next one.
func (*cache) take(tx journal.Tx) { *actors.ForLibrary(tx).Cache() = nil }

// dropFunction ends the function's coroutine, if there is one.
func (c *cache) dropFunction() {
	if c.function != nil {
		c.function.stop()
		c.function = nil
	}
}
