package api

import (
	"context"
	"net/http"

	"github.com/ringmaster/ringmaster/internal/nodehttp"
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
	return nodehttp.Client{Do: p.Transport.RoundTrip, Secure: p.Secure, BytesMax: peerBytesMax}.Get(ctx, address, path, into)
}
