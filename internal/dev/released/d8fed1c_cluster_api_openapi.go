// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_api_openapi "github.com/ringmaster/ringmaster/cluster/api/openapi"
)

var _ func(behaviors []*actors.Behavior, authenticated bool) map[string]any = cluster_api_openapi.Document
