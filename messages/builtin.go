package messages

// The methods that every behavior has besides its own. They read and write an actor's data without a
// handler, so only admins may call them. No handler can have these names.
const (
	// MethodPut is the command that stores a PutStep.
	MethodPut = "(put)"
	// MethodCompare is the query that tells what MethodPut would change.
	MethodCompare = "(compare)"
	// MethodUpgrade is the command that stores the result of the behavior's upgrades, and applies its expiry.
	MethodUpgrade = "(upgrade)"
)

// IsBuiltin reports whether a method is built in.
func IsBuiltin(method string) bool {
	return method == MethodPut || method == MethodCompare || method == MethodUpgrade
}

// EntryPosition returns the place of a bucket entry among all entries of its actor. Positions sort like
// the entries.
func EntryPosition(bucket string, key []byte) string { return bucket + "\x00" + string(key) }
