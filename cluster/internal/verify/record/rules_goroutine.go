package record

import (
	"bytes"
	"regexp"
	"runtime"
)

// This file detects mistakes of handlers that a comparison of their effects does not show.

// LeakedGoroutine calls handler and returns where it started a goroutine that is still alive when it
// returns; "" if there is none. It may call handler several times.
//
// The handler of a workflow may leave its function suspended in a coroutine. It then returns the function that ends that
// coroutine; otherwise nil. The goroutines that the coroutine has started count, but not the coroutine itself.
func LeakedGoroutine(handler func() (endCoroutine func())) string {
	before := runtime.NumGoroutine()
	if end := handler(); end != nil {
		end()
	}
	if runtime.NumGoroutine() <= before {
		return ""
	}
	// Other code may have started it. Stack traces name the parent of each goroutine.
	found := make(chan string)
	go func() {
		stacks := make([]byte, 1<<20)
		self := bytes.Fields(stacks[:runtime.Stack(stacks, false)])[1]
		end := handler()
		site := childSite(stacks[:runtime.Stack(stacks, true)], self, end != nil)
		if end != nil {
			end()
		}
		found <- site
	}()
	return <-found
}

// childSite returns where a goroutine has started one of those in the stack traces, or "".
func childSite(stacks, parent []byte, hasCoroutine bool) string {
	child := regexp.MustCompile(`created by (\S+) in goroutine ` + string(parent) + `\n\t(.+:\d+)`)
	for stack := range bytes.SplitSeq(stacks, []byte("\n\n")) {
		switch m := child.FindSubmatch(stack); {
		case m == nil || bytes.HasPrefix(m[1], []byte("runtime.")):
		case !hasCoroutine || !bytes.HasPrefix(m[1], []byte("iter.Pull")):
			return string(m[2])
		default:
			if site := childSite(stacks, bytes.Fields(stack)[1], false); site != "" {
				return site
			}
		}
	}
	return ""
}
