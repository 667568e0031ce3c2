// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_ringowner "github.com/ringmaster/ringmaster/actors/ringowner"
)

const _ = actors_ringowner.MemberStateChanged

var _ = &actors_ringowner.SetArchive
