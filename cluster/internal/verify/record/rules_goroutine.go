package record

import (
	"bytes"
	"regexp"
	"runtime"
)

// This file detects mistakes of handlers that a comparison of their effects does not show.

// LeakedGoroutine calls handler and returns where it started a goroutine that is still alive when it
// returns; "" if there is none. It may call handler several times.
func LeakedGoroutine(handler func()) string {
	before := runtime.NumGoroutine()
	handler()
	if runtime.NumGoroutine() <= before {
		return ""
	}
	// Other code may have started it. Stack traces name the parent of each goroutine.
	found := make(chan string)
	go func() {
		stacks := make([]byte, 1<<20)
		self := bytes.Fields(stacks[:runtime.Stack(stacks, false)])[1]
		child := regexp.MustCompile(`created by (\S+) in goroutine ` + string(self) + `\n\t(.+:\d+)`)
		handler()
		for _, m := range child.FindAllSubmatch(stacks[:runtime.Stack(stacks, true)], -1) {
			if !bytes.HasPrefix(m[1], []byte("runtime.")) {
				found <- string(m[2])
				return
			}
		}
		found <- ""
	}()
	return <-found
}
