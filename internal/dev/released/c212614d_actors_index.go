// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_index "github.com/ringmaster/ringmaster/actors/index"
	messages "github.com/ringmaster/ringmaster/messages"
	iter "iter"
)

var _ func(id uint64, fields []*messages.IndexField, key string, state []byte) iter.Seq[[]byte] = actors_index.Entries
