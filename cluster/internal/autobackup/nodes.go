package autobackup

import (
	"context"
	"errors"
	"fmt"

	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/messages"
)

// The paths that nodes request from each other.
const (
	ownViewPath = backups.Path + "/node"
	checkPath   = ownViewPath + "/check"
	sweepPath   = ownViewPath + "/sweep"
)

// responseBytesMax limits the response of another node.
const responseBytesMax = 16 << 20

// nodes sends requests to the members, with the rights of this node.
type nodes struct{ cfg *Config }

// up reports whether a member is this node, or has a link to it.
func (n nodes) up(m *messages.Member) bool {
	return m.GetNodeId() == n.cfg.Self.GetNodeId() || n.cfg.Linked(m.GetNodeId())
}

// ask sends a request with a body in JSON, unless that is nil, and decodes the response.
func (n nodes) ask(ctx context.Context, m *messages.Member, method, path string, body, into any) error {
	client := nodehttp.Client{Do: n.cfg.Peers.Transport.RoundTrip, Secure: n.cfg.Peers.Secure, BytesMax: responseBytesMax}
	err := client.JSON(ctx, nodehttp.Request{Method: method, Address: m.GetApiAddress(), Path: path}, body, into)
	if _, ok := errors.AsType[*nodehttp.NoAnswerError](err); ok {
		return fmt.Errorf("its API at %s does not answer: %w", m.GetApiAddress(), err)
	}
	return err
}
