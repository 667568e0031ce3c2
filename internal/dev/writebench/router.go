//go:build linux

package main

import (
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"sync"

	"github.com/cespare/xxhash/v2"
)

// router queues the calls of a stock client for each node. If routes is set, it sends each call to its master, as
// docs/guides/clients.md advises. It uses no code of Ringmaster.
type router[Call any] struct {
	routes bool
	// ready signals for each node that calls are waiting.
	ready [nodeCount]chan struct{}

	mu      sync.Mutex
	waiting [nodeCount][]Call
	// masters has the node of each partition, from 1; -1: unknown. It is empty until the first response.
	masters []int
}

func newRouter[Call any](routes bool) *router[Call] {
	r := &router[Call]{routes: routes}
	for node := range r.ready {
		r.ready[node] = make(chan struct{}, 1)
	}
	return r
}

// add queues a call for the master of its key, or else for some node.
func (r *router[Call]) add(key string, node int, call Call) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.routes && len(r.masters) > 0 {
		slice, _ := bits.Mul64(xxhash.Sum64String(key), uint64(len(r.masters)-1))
		if master := r.masters[slice+1]; master >= 0 {
			node = master
		}
	}
	r.waiting[node] = append(r.waiting[node], call)
	select {
	case r.ready[node] <- struct{}{}:
	default:
	}
}

// take waits for the calls to a node. It returns false once done is closed.
func (r *router[Call]) take(node int, done <-chan struct{}) ([]Call, bool) {
	select {
	case <-r.ready[node]:
	case <-done:
		return nil, false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	calls := r.waiting[node]
	r.waiting[node] = nil
	return calls, true
}

// learnPartitions takes the header Actor-Partitions.
func (r *router[Call]) learnPartitions(header string) error {
	count, err := strconv.Atoi(header)
	if err != nil {
		return fmt.Errorf("the header Actor-Partitions: %w", err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.masters) == 0 {
		r.masters = slices.Repeat([]int{-1}, count+1)
	}
	return nil
}

// learnMaster takes the receipt of a result.
func (r *router[Call]) learnMaster(partition uint64, node string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if partition < uint64(len(r.masters)) {
		r.masters[partition] = slices.Index(nodeNames[:], node)
	}
}
