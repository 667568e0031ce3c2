// Code generated from the exported API of 186cb999 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cluster_certs "github.com/ringmaster/ringmaster/cluster/certs"
)

var _ func(texts map[string]string) (*cluster_certs.Authority, error) = cluster_certs.OpenFiles
