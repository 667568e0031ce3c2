package index

import "github.com/ringmaster/ringmaster/messages"

// BytesMax returns an upper bound for the size of an actor's [Entries], if each takes perEntry further bytes. It does not read the state.
func BytesMax(fields []*messages.IndexField, key string, state []byte, perEntry int) int {
	const fixed = 16 // of a number or a time, and around a text
	// Each byte of the state is in at most one field of an entry, where escaping may double it.
	texts := 2 * min(len(state), len(fields)*(TextBytesMax+1))
	entries := 1
	if fields[0].GetRepeated() {
		entries = min(len(state)/2, elementsMax) // an element has a tag and a length
	}
	return entries * (IDBytes + len(fields)*fixed + texts + 1 + len(key) + perEntry)
}
