package api

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
)

// peerBytesMax limits a response of another node.
const peerBytesMax = 16 << 20

// Peers reads from the API of other nodes, with the rights of this node.
type Peers struct {
	Transport http.RoundTripper
	// Secure selects https.
	Secure bool
}

// Get decodes the JSON at a path of the node with the given address.
func (p Peers) Get(ctx context.Context, address, path string, into any) error {
	scheme := "http://"
	if p.Secure {
		scheme = "https://"
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+address+path, nil)
	if err != nil {
		return err
	}
	response, err := p.Transport.RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s answers %s", address, response.Status)
	}
	if err := json.NewDecoder(io.LimitReader(response.Body, peerBytesMax)).Decode(into); err != nil {
		return fmt.Errorf("%s: invalid response: %w", address, err)
	}
	return nil
}
