package nodeapi

import (
	"context"
	"time"

	"github.com/ringmaster/ringmaster/cluster/client"
)

// dialWait limits the first connection to the cluster.
const dialWait = 10 * time.Second

// Dial connects the Go client. Timeout limits each of its calls.
func (r *Remote) Dial(ctx context.Context) (*client.Client, error) {
	tls, err := r.TLSConfig()
	if err != nil {
		return nil, err
	}
	token, err := r.Token()
	if err != nil {
		return nil, err
	}
	opts := []client.Option{client.WithTimeout(r.Timeout)}
	if token != "" {
		opts = append(opts, client.WithToken(token))
	}
	if tls != nil {
		opts = append(opts, client.WithTLS(tls))
	}
	ctx, cancel := context.WithTimeout(ctx, dialWait)
	defer cancel()
	return client.Dial(ctx, r.Addrs, opts...)
}
