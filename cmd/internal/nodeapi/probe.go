package nodeapi

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
)

// Probe requests a path from each node and returns the first failure.
func Probe(ctx context.Context, r Remote, path string) error {
	// A probe sends no secret and reads only a status, so it works with any certificate, like
	// the probes of Kubernetes.
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, Proxy: nil}
	c := &Client{Remote: r, http: &http.Client{Transport: transport}}
	defer c.Close()
	for _, addr := range c.Remote.Addrs {
		err := c.probeNode(ctx, addr, path)
		if problem, answered := errors.AsType[*ProblemError](err); answered {
			return exit.With(exit.Unavailable, fmt.Errorf("%s: %w", addr, problem))
		}
		if err != nil {
			return exit.Errorf(exit.Unreachable, "no answer from %s: %w", addr, NetCause(err))
		}
	}
	return nil
}

func (c *Client) probeNode(ctx context.Context, addr, path string) error {
	ctx, cancel := context.WithTimeout(ctx, c.Remote.Timeout)
	defer cancel()
	c.secure = false
	_, _, err := c.Request(ctx, http.MethodGet, addr, path, "", nil)
	if problem, answered := errors.AsType[*ProblemError](err); answered && problem.Status == http.StatusBadRequest {
		c.secure = true // a TLS port rejects plain HTTP with this status
		_, _, err = c.Request(ctx, http.MethodGet, addr, path, "", nil)
	}
	return err
}
