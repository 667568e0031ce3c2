package h2

import (
	"io"
	"net/http"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"golang.org/x/net/http2"
)

func TestWindowsOfAllConnectionsAreLimited(t *testing.T) {
	const clients = 8
	cfg := patient
	cfg.WindowBytes = streamWindow
	windows := make(chan int)
	leave := make(chan struct{})
	var handlers sync.WaitGroup
	handlers.Add(clients)
	s := newSite(t, &cfg, false, func(_ http.ResponseWriter, r *http.Request) {
		defer handlers.Done()
		io.CopyN(io.Discard, r.Body, FreeBytes)
		io.CopyN(io.Discard, r.Body, 1)
		b, _ := r.Body.(*body)
		b.conn.mu.Lock()
		extra := b.stream.extraWindow
		b.conn.mu.Unlock()
		windows <- extra
		<-leave
		r.Body.Close()
	})
	total := 0
	for range clients {
		p := dial(t, s)
		p.request(1, false)
		p.fill(1, firstWindow)
		total += <-windows
	}
	if total > cfg.WindowBytes || total < cfg.WindowBytes/2 {
		t.Errorf("the streams have extra windows of %d bytes, want most of %d", total, cfg.WindowBytes)
	}
	close(leave)
	handlers.Wait()
	if spare := s.h2.spareWindow.Load(); spare != int64(cfg.WindowBytes) {
		t.Errorf("%d of %d bytes have returned", spare, cfg.WindowBytes)
	}
}

func TestFewRequestsWaitForAProcessor(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var g goroutines
	var begun atomic.Int32
	for sent := range int32(20 * startingMax) {
		if waiting := sent - begun.Load(); waiting > 2*startingMax {
			t.Fatalf("%d requests wait", waiting)
		}
		g.run(func() { begun.Add(1) })
	}
}

func TestBlockedStreamsAreCountedAndCanBeDropped(t *testing.T) {
	unstarted := make(chan func(), 1)
	unread := make(chan func(), 1)
	ended := make(chan struct{}, 2)
	counter := func(drops chan<- func()) Counter {
		return func(_ int, drop func()) func() {
			drops <- drop
			return func() { ended <- struct{}{} }
		}
	}
	cfg := patient
	cfg.Unstarted = counter(unstarted)
	cfg.Unread = counter(unread)
	s := newSite(t, &cfg, false, func(w http.ResponseWriter, _ *http.Request) { w.Write(make([]byte, defaultWindow+1)) })
	p := dial(t, s, http2.Setting{ID: http2.SettingInitialWindowSize, Val: maxWindow})
	p.request(1, true)
	p.skipTo("DATA 1 16383")
	dropResponse := <-unread
	p.request(3, true)
	(<-unstarted)()
	p.expect("RST_STREAM 3 REFUSED_STREAM")
	dropResponse()
	p.expect("RST_STREAM 1 INTERNAL_ERROR")
	<-ended
	<-ended
}
