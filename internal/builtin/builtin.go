// Package builtin names the methods that every behavior has besides its own, for the engine, the
// API and the command line. They read and write an actor's data without a handler, so only admins
// may call them.
package builtin

// No handler can have these names.
const (
	// Put is the command that stores a messages.PutStep.
	Put = "(put)"
	// Compare is the query that tells what Put would change.
	Compare = "(compare)"
	// Upgrade is the command that stores the result of the behavior's upgrades, and applies its expiry.
	Upgrade = "(upgrade)"
)

// Is reports whether a method is built in.
func Is(method string) bool { return method == Put || method == Compare || method == Upgrade }

// Position returns the place of a bucket entry among all entries of its actor. Positions sort like
// the entries.
func Position(bucket string, key []byte) string { return bucket + "\x00" + string(key) }
