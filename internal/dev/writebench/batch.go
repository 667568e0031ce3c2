//go:build linux

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
)

// callsPerMessage keeps a batch or a message of a stream within the default limits of a node.
func callsPerMessage(valueBytes int) int { return max(1, min(1024, (512<<10)/valueBytes)) }

// writeBatches posts JSON batches. It deals the callers into as few groups as fit into a batch each,
// equally many for each node. Each group has a connection, and one batch in flight.
func writeBatches(r *run) error {
	perRound := callsPerMessage(r.size) * nodeCount
	groups := min(r.callers, (r.callers+perRound-1)/perRound*nodeCount)
	conns, err := dialHTTP(r, groups)
	for group, conn := range conns {
		// waiting has the callers of the next batch.
		var waiting []func(error)
		for caller := group; caller < r.callers; caller += groups {
			r.load.Chain(func(done func(error)) { waiting = append(waiting, done) })
		}
		go func() {
			var body []byte
			for len(waiting) > 0 {
				batch := waiting
				waiting = nil
				body = appendBatch(body[:0], r, len(batch))
				err := postBatch(r.ctx, conn, body, len(batch))
				for _, done := range batch {
					done(err)
				}
			}
		}()
	}
	return err
}

func appendBatch(body []byte, r *run, calls int) []byte {
	body = append(body, `{"calls":[`...)
	for range calls {
		key, value := r.randomKey(), r.randomValue()
		body = fmt.Appendf(body, `{"kind":"register","key":"%d","method":"Write","request":{"value":"%s"}},`, key, value)
	}
	return append(body[:len(body)-1], "]}"...)
}

// postBatch returns an error unless all calls of the batch succeed.
func postBatch(ctx context.Context, conn *httpConn, body []byte, calls int) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	answer, err := conn.post(ctx, "/v1/batch", body)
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
	if len(response.Results) != calls {
		return fmt.Errorf("%d results for %d calls", len(response.Results), calls)
	}
	for _, result := range response.Results {
		if result.Status != http.StatusOK {
			return fmt.Errorf("status %d: %s", result.Status, result.Error)
		}
	}
	return nil
}
