package sched

import "sync"

// Each calls do for all items concurrently, and waits for the calls.
func Each[T any](items []T, do func(i int, item T)) {
	Limited(len(items), len(items), func(i int) { do(i, items[i]) })
}

// Limited calls do with 0 to n-1, at most atOnce at a time, and waits for the calls.
func Limited(n, atOnce int, do func(i int)) {
	var running sync.WaitGroup
	slots := make(chan struct{}, max(atOnce, 1))
	for i := range n {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			do(i)
		})
	}
	running.Wait()
}
