package operator

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// describeTimeout limits how long a node that does not answer delays a backup.
const describeTimeout = 5 * time.Second

// programs asks the nodes that are up for their programs, and returns each different answer once.
// A backup is complete without them, so a failure only becomes the problem of an entry.
func (o *Operator) programs(ctx context.Context, t *topology) []*messages.ProgramDescription {
	members := slices.DeleteFunc(slices.Clone(t.status.Members), func(m apitypes.MemberStatus) bool {
		return !m.Self && !m.Linked && m.State != "alive"
	})
	addresses := map[string]string{}
	for _, m := range members {
		addresses[m.Name] = nodehttp.AddressOf(&m)
	}
	return schema.GatherPrograms(slices.Sorted(maps.Keys(addresses)), func(name string) *messages.ProgramDescription {
		return o.programOf(ctx, addresses[name])
	})
}

func (o *Operator) programOf(ctx context.Context, address string) *messages.ProgramDescription {
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	program := &messages.ProgramDescription{}
	err := o.call(ctx, http.MethodGet, address, schema.ProgramPath, nil, program)
	if e, ok := errors.AsType[*NodeError](err); ok && e.Problem.Code == "not_found" {
		return &messages.ProgramDescription{Problem: "that release of Ringmaster does not describe its program"}
	}
	if err != nil {
		return &messages.ProgramDescription{Problem: strings.ToValidUTF8(err.Error(), "?")}
	}
	return program
}
