// Code generated from the exported API of 186cb999 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_ring "github.com/ringmaster/ringmaster/actors/ring"
)

const _ = actors_ring.Level6
