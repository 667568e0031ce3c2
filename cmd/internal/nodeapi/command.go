package nodeapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Command is [Client.First] for a request with an idempotency key. If a node got the request and
// did not answer, it may have run, whatever the next node reports about its own attempt.
func (c *Client) Command(ctx context.Context, method, path, body string, headers map[string]string) (http.Header, []byte, error) {
	var lost *ProblemError
	watched := *c
	watched.lost = func(addr string, err error) {
		if strings.Contains(err.Error(), "malformed HTTP") || c.Remote.certificateAdvice(err) != "" {
			return // no node has read the request
		}
		lost = &ProblemError{Status: http.StatusGatewayTimeout, Problem: apitypes.Problem{
			Code:    actors.CodeName(actors.CodeOutcomeUnknown),
			Message: fmt.Sprintf("the connection to %s broke after the request was sent, so it may have run", addr),
		}}
	}
	header, reply, err := watched.First(ctx, method, path, body, headers)
	if err == nil || lost == nil || exit.Code(err) == exit.Deadline || holdsForAllAttempts(err) {
		return header, reply, err
	}
	if exit.Code(err) == exit.Unreachable {
		lost.Message += "; check that the node is up, and that this is its --listen address, not its gossip or peer port"
	} else {
		lost.Message += "; the next node answered: " + err.Error()
	}
	return nil, nil, lost
}

// holdsForAllAttempts reports whether an error is the stored result of an idempotency key.
func holdsForAllAttempts(err error) bool {
	p, ok := errors.AsType[*ProblemError](err)
	return ok && (p.Rejection != nil || p.Code == actors.CodeName(actors.CodeFenced) || p.Code == actors.CodeName(actors.CodeConflict))
}
