package chaos

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"sync"
	"time"
)

// memoryOf returns the memory of a process in megabytes; 0 on systems without /proc.
func memoryOf(pid int) float64 {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		return 0
	}
	fields := bytes.Fields(text)
	if len(fields) < 2 {
		return 0
	}
	pages, err := strconv.Atoi(string(fields[1]))
	if err != nil {
		return 0
	}
	return float64(pages*os.Getpagesize()) / 1e6
}

// Largest returns the memory of the largest node, in megabytes.
func (p *Processes) Largest() float64 {
	p.mu.Lock()
	nodes := p.nodes
	p.mu.Unlock()
	most := 0.0
	for _, n := range nodes {
		if pid := n.pid(); pid != 0 {
			most = max(most, memoryOf(pid))
		}
	}
	return most
}

// startRecordingMemory runs recordMemory in the background. No record follows the return of stop.
func (r *run) startRecordingMemory() (stop func()) {
	done := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() { r.recordMemory(done) })
	return func() {
		close(done)
		running.Wait()
	}
}

// recordMemory records the memory in use each second until done is closed.
func (r *run) recordMemory(done <-chan struct{}) {
	nodes, known := r.target.(interface{ Largest() float64 })
	every := time.NewTicker(time.Second)
	defer every.Stop()
	for {
		select {
		case <-done:
			return
		case <-every.C:
			largest := 0.0
			if known {
				largest = nodes.Largest()
			}
			r.rec.timeline.recordMemory(r.rec.now(), largest, memoryOf(os.Getpid()))
		}
	}
}
