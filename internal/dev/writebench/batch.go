//go:build linux

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"golang.org/x/sync/errgroup"
)

// callsPerMessage keeps a batch or a message of a stream within the default limits of a node.
func callsPerMessage(valueBytes int) int { return max(1, min(1024, (512<<10)/valueBytes)) }

// divide deals the callers into as few groups as fit into a batch each, equally many for each node.
func divide(callers []*caller) [][]*caller {
	perRound := callsPerMessage(callers[0].valueBytes) * nodeCount
	groups := make([][]*caller, min(len(callers), (len(callers)+perRound-1)/perRound*nodeCount))
	for i, c := range callers {
		groups[i%len(groups)] = append(groups[i%len(groups)], c)
	}
	return groups
}

// writeBatches posts JSON batches, in which each caller of a group has one call.
func writeBatches(ctx context.Context, addresses []string, callers []*caller) error {
	groups := divide(callers)
	return withHTTP(ctx, addresses, len(groups), func(conns []*httpConn) error {
		posters, ctx := errgroup.WithContext(ctx)
		for i, conn := range conns {
			posters.Go(func() error {
				for body := nextBatch(nil, groups[i]); body != nil; body = nextBatch(body[:0], groups[i]) {
					if err := postBatch(ctx, conn, body, groups[i]); err != nil {
						return err
					}
				}
				return nil
			})
		}
		return posters.Wait()
	})
}

// nextBatch appends the callers' next writes to body. It returns nil if the load has stopped.
func nextBatch(body []byte, callers []*caller) []byte {
	body = append(body, `{"calls":[`...)
	for _, c := range callers {
		key, value, ok := c.next()
		if !ok {
			return nil
		}
		// Base64 needs no escaping.
		body = fmt.Appendf(body, `{"kind":"register","key":"%d","method":"Write","request":{"value":"%s"}},`, key, value)
	}
	return append(body[:len(body)-1], "]}"...)
}

func postBatch(ctx context.Context, conn *httpConn, body []byte, callers []*caller) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	answer, err := conn.post(ctx, "/v1/batch", "application/json", body)
	if err != nil {
		return err
	}
	var response struct {
		Results []struct {
			Status int             `json:"status"`
			Error  json.RawMessage `json:"error"`
		} `json:"results"`
	}
	if err := json.Unmarshal(answer, &response); err != nil {
		return err
	}
	if len(response.Results) != len(callers) {
		return fmt.Errorf("%d results for %d calls", len(response.Results), len(callers))
	}
	for i, r := range response.Results {
		if r.Status != http.StatusOK {
			return fmt.Errorf("status %d: %s", r.Status, r.Error)
		}
		callers[i].done()
	}
	return nil
}
