//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// callsPerMessage keeps a batch or a message of a stream within the default limits of a node.
func callsPerMessage(valueBytes int) int { return max(1, min(1024, (512<<10)/valueBytes)) }

// jsonCall is a caller's write.
type jsonCall struct {
	key  string
	done func(error)
}

// writeBatches posts JSON batches. Each node has a connection, and one batch in flight.
func writeBatches(route bool) func(*run) error {
	return func(r *run) error {
		conns, err := dialHTTP(r, nodeCount)
		if err != nil {
			return err
		}
		calls := newRouter[jsonCall](route)
		if route {
			if err := learnPartitions(r, calls); err != nil {
				return err
			}
		}
		for caller := range r.callers {
			r.load.Chain(func(done func(error)) {
				key := strconv.Itoa(r.randomKey())
				calls.add(key, caller%nodeCount, jsonCall{key, done})
			})
		}
		for node, conn := range conns {
			go postBatches(r, calls, node, conn)
		}
		return nil
	}
}

// learnPartitions posts an empty batch for its header, which httpConn does not read.
func learnPartitions(r *run, calls *router[jsonCall]) error {
	url := "http://" + r.addresses[0] + "/v1/batch"
	request, err := http.NewRequestWithContext(r.ctx, http.MethodPost, url, strings.NewReader(`{"calls":[]}`))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	_, err = readBody(response)
	return errors.Join(err, calls.learnPartitions(response.Header.Get("Actor-Partitions")))
}

// postBatches sends the calls that wait for a node, until the run ends.
func postBatches(r *run, calls *router[jsonCall], node int, conn *httpConn) {
	var body []byte
	for waiting, ok := calls.take(node, r.ctx.Done()); ok; waiting, ok = calls.take(node, r.ctx.Done()) {
		for batch := range slices.Chunk(waiting, callsPerMessage(r.size)) {
			body = append(body[:0], `{"calls":[`...)
			for _, c := range batch {
				body = fmt.Appendf(body, `{"kind":"register","key":"%s","method":"Write","request":{"value":"%s"}},`,
					c.key, r.randomValue())
			}
			err := postBatch(r.ctx, conn, append(body[:len(body)-1], "]}"...), len(batch), calls.learnMaster)
			for _, c := range batch {
				c.done(err)
			}
		}
	}
}

// postBatch returns an error unless all calls of the batch succeed. It passes their receipts to answered.
func postBatch(ctx context.Context, conn *httpConn, body []byte, calls int, answered func(partition uint64, node string)) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	answer, err := conn.post(ctx, "/v1/batch", body)
	if err != nil {
		return err
	}
	var response struct {
		Results []struct {
			Partition uint64          `json:"partition"`
			Node      string          `json:"node"`
			Status    int             `json:"status"`
			Error     json.RawMessage `json:"error"`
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
		answered(result.Partition, result.Node)
	}
	return nil
}
