package operator

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/listing"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// describeTimeout limits how long a node that does not answer delays a backup.
const describeTimeout = 5 * time.Second

// programs asks the nodes that are up for their programs, and returns each different answer once.
// A backup is complete without them, so a failure only becomes the problem of an entry.
func (o *Operator) programs(ctx context.Context, t *topology) (distinct []*messages.ProgramDescription) {
	members := slices.DeleteFunc(slices.Clone(t.status.Members), func(m apitypes.MemberStatus) bool {
		return !m.Self && !m.Linked && m.State != "alive"
	})
	listing.Sort(members, func(a, b apitypes.MemberStatus) int { return strings.Compare(a.Name, b.Name) })
	answers := make([]*messages.ProgramDescription, len(members))
	sched.Each(members, func(i int, m apitypes.MemberStatus) { answers[i] = o.programOf(ctx, m.APIAddress) })
	var nodes [][]string
	for i, answer := range answers {
		at := slices.IndexFunc(distinct, func(p *messages.ProgramDescription) bool { return proto.Equal(p, answer) })
		if at < 0 {
			at = len(distinct)
			distinct = append(distinct, answer)
			nodes = append(nodes, nil)
		}
		nodes[at] = append(nodes[at], members[i].Name)
	}
	for i, p := range distinct {
		p.Nodes = nodes[i]
	}
	return distinct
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
