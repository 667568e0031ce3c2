package operatecmd

import (
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// repairMemoryDefault is the default of --memory. It holds about 400,000 transactions of two small actors.
const repairMemoryDefault = 1 << 30

// The memory for one actor in a table, for one part of a transaction, and for one planned change without its data, in bytes.
const actorBytes, partBytes, changeBytes = 256, 256, 768

// repairMemory limits what a repair keeps of transactions and of their actors' turns. The repair reads all of that before
// its first change.
type repairMemory struct{ used, limit int }

// take counts some bytes, and reports whether all so far fit.
func (m *repairMemory) take(bytes int) bool {
	m.used += bytes
	return m.used <= m.limit
}

// check returns an error if some bytes did not fit.
func (m *repairMemory) check() error {
	if m.used <= m.limit {
		return nil
	}
	return exit.Errorf(exit.Check, "the transactions of these actors need more than %s of memory, so nothing was changed\n"+
		"  raise --memory, or select fewer actors at a time with --only", term.Size(uint64(m.limit)))
}
