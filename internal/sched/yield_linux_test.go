package sched

import (
	"os"
	"runtime"
	"sync/atomic"
	"testing"
)

// On one processor, a reader gets its data within a few yields. With runtime.Gosched, that takes thousands.
func TestYieldWakesReaders(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	var received atomic.Int64
	go func() {
		defer r.Close()
		for {
			if _, err := r.Read(make([]byte, 1)); err != nil {
				return
			}
			received.Add(1)
		}
	}()
	const messages = 100
	prompt := 0
	for sent := range int64(messages) {
		if _, err := w.Write([]byte{0}); err != nil {
			t.Fatal(err)
		}
		yields := 0
		for ; received.Load() == sent; yields++ {
			new(Yielder).Yield()
		}
		if yields <= 3 {
			prompt++
		}
	}
	// The system may suspend the reader's thread at any time.
	if prompt < messages/2 {
		t.Errorf("%d of %d messages were read within three yields", prompt, messages)
	}
}
