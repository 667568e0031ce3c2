package autobackup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/backups"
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
	scheme, text := "http://", []byte(nil)
	if n.cfg.Peers.Secure {
		scheme = "https://"
	}
	if body != nil {
		var err error
		if text, err = json.Marshal(body); err != nil {
			return err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, scheme+m.GetApiAddress()+path, bytes.NewReader(text))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := n.cfg.Peers.Transport.RoundTrip(request)
	if err != nil {
		return fmt.Errorf("its API at %s does not answer: %w", m.GetApiAddress(), err)
	}
	defer response.Body.Close()
	decoder := json.NewDecoder(io.LimitReader(response.Body, responseBytesMax))
	if response.StatusCode == http.StatusOK {
		return decoder.Decode(into)
	}
	var problem apitypes.Problem
	if decoder.Decode(&problem) != nil || problem.Message == "" {
		return fmt.Errorf("its API at %s answers %s", m.GetApiAddress(), response.Status)
	}
	return errors.New(problem.Message)
}
