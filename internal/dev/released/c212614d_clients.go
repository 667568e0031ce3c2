// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	clients "github.com/ringmaster/ringmaster/clients"
	io_fs "io/fs"
)

var _ func() io_fs.FS = clients.TypeScript
