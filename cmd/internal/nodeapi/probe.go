package nodeapi

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
)

// Probe requests a path from each node and returns the first failure. With explain, it uses the credentials of r to learn the reason.
func Probe(ctx context.Context, r Remote, path string, explain bool) error {
	// A probe sends no secret and reads only a status, so it works with any certificate, like
	// the probes of Kubernetes.
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, Proxy: nil}
	c := &Client{Remote: r, http: &http.Client{Transport: transport}}
	defer c.Close()
	for _, addr := range c.Remote.Addrs {
		err := c.probeNode(ctx, addr, path)
		if problem, answered := errors.AsType[*ProblemError](err); answered {
			err = problem
			if explain {
				err = withReason(ctx, r, addr, path, problem)
			}
			return exit.With(exit.Unavailable, fmt.Errorf("%s: %w", addr, err))
		}
		if err != nil {
			return exit.Errorf(exit.Unreachable, "no answer from %s: %w", addr, NetCause(err))
		}
	}
	return nil
}

// withReason repeats a failed probe with credentials, because a secure node tells its reasons only to clients that it knows.
func withReason(ctx context.Context, r Remote, addr, path string, problem *ProblemError) error {
	hasReason := func(p *ProblemError) bool { return strings.Contains(p.Message, ": ") }
	if problem.Status != http.StatusServiceUnavailable || hasReason(problem) {
		return problem
	}
	r.Addrs = []string{addr}
	c, err := r.NewClient()
	if err != nil {
		return fmt.Errorf("%w; the reason needs credentials: %v", problem, err) //nolint:errorlint // it must not set the exit code
	}
	defer c.Close()
	_, _, err = c.First(ctx, http.MethodGet, path, "", nil)
	if told, answered := errors.AsType[*ProblemError](err); answered && told.Status == problem.Status && hasReason(told) {
		return told
	}
	return fmt.Errorf("%w; to see why, pass this cluster's credentials with --cluster-secret-file, --certs-dir or --token-file", problem)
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
