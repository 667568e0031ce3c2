package h2

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/http2"
)

// skipTo reads frames until one starts with a prefix, or the connection ends.
func (p *peer) skipTo(prefix string) string {
	for {
		if got := p.next(); strings.HasPrefix(got, prefix) || got == "EOF" {
			return got
		}
	}
}

// repeat sends frames until the connection is closed. The result closes it.
func (p *peer) repeat(send func(i uint32) error) (stop func()) {
	var sender sync.WaitGroup
	sender.Go(func() {
		for i := uint32(0); send(i) == nil; i++ {
		}
	})
	return func() {
		p.socket.Close()
		sender.Wait()
	}
}

func TestFloodsEndTheirConnection(t *testing.T) {
	s := newSite(t, &patient, false, waitForCancel)
	for name, send := range map[string]func(p *peer, i uint32) error{
		"pings":           func(p *peer, _ uint32) error { return p.WritePing(false, [8]byte{}) },
		"acks of pings":   func(p *peer, _ uint32) error { return p.WritePing(true, goAwayPing) },
		"settings":        func(p *peer, _ uint32) error { return p.WriteSettings() },
		"acks of setting": func(p *peer, _ uint32) error { return p.WriteSettingsAck() },
		"empty data":      func(p *peer, _ uint32) error { return p.WriteData(1, false, nil) },
		"padding":         func(p *peer, _ uint32) error { return p.WriteDataPadded(1, false, nil, []byte{0}) },
		"priorities":      func(p *peer, _ uint32) error { return p.WritePriority(1, http2.PriorityParam{}) },
		"unknown frames":  func(p *peer, _ uint32) error { return p.WriteRawFrame(0xf0, 0, 0, nil) },
		"empty continuations": func(p *peer, i uint32) error {
			if i == 0 {
				return p.WriteHeaders(http2.HeadersFrameParam{StreamID: 3})
			}
			return p.WriteContinuation(3, false, nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := dial(t, s)
			p.request(1, false)
			defer p.repeat(func(i uint32) error { return send(p, i) })()
			if got := p.skipTo("GOAWAY"); got != "GOAWAY 1 ENHANCE_YOUR_CALM" {
				t.Errorf("got %s", got)
			}
			p.expect("EOF")
		})
	}
}

func TestFloodsOfResetsDrainAndThenEndTheirConnection(t *testing.T) {
	s := newSite(t, &patient, false, waitForCancel)
	for name, send := range map[string]func(p *peer, id uint32){
		"canceled":  func(p *peer, id uint32) { p.request(id, true); p.WriteRSTStream(id, http2.ErrCodeCancel) },
		"refused":   func(p *peer, id uint32) { p.request(id, true) },
		"malformed": func(p *peer, id uint32) { p.headers(id, true, ":method", "GET") },
	} {
		t.Run(name, func(t *testing.T) {
			p := dial(t, s)
			defer p.repeat(func(i uint32) error {
				send(p, 2*i+1)
				return p.WriteWindowUpdate(0, 1)
			})()
			first := p.skipTo("GOAWAY")
			if last := p.skipTo("GOAWAY"); first != goingAway || !strings.HasSuffix(last, "ENHANCE_YOUR_CALM") {
				t.Errorf("got %s, then %s", first, last)
			}
		})
	}
}

// A proxy passes on the cancellations of its callers, and its other callers must not notice.
func TestManyCancellationsFailNoOtherRequest(t *testing.T) {
	p := dial(t, newSite(t, &patient, false, func(w http.ResponseWriter, r *http.Request) { io.Copy(io.Discard, r.Body) }))
	p.request(1, false)
	for id, got := uint32(3), ""; got != goingAway; id += 2 {
		p.request(id, false)
		p.WriteRSTStream(id, http2.ErrCodeCancel)
		p.WritePing(false, [8]byte{})
		got = p.next()
		if got == "EOF" {
			t.Fatalf("the connection ended at stream %d", id)
		}
	}
	p.WritePing(true, goAwayPing)
	p.WriteData(1, true, nil)
	if got := p.skipTo("HEADERS"); got != "HEADERS 1 200 end" {
		t.Errorf("got %s", got)
	}
}

func TestBusyClientIsNoFlood(t *testing.T) {
	p := dial(t, newSite(t, &patient, false, echo))
	for i := range uint32(2 * maxOverhead) {
		id := 2*i + 1
		p.request(id, true)
		p.expect(fmt.Sprint("HEADERS ", id, " 200 end"))
		p.WriteRSTStream(id, http2.ErrCodeCancel)
		p.WriteSettings()
		p.sync()
	}
}

// nginx fails the next call of a connection if a frame arrives for an earlier stream.
func TestLateFramesOfAResetStreamGetNoAnswer(t *testing.T) {
	p := dial(t, newSite(t, &patient, false, func(http.ResponseWriter, *http.Request) {}))
	for _, id := range []uint32{1, 3} {
		p.request(id, false)
		p.expect(fmt.Sprint("HEADERS ", id, " 200 end"), fmt.Sprint("RST_STREAM ", id, " NO_ERROR"))
	}
	p.fill(1, connWindow+1) // the connection's window gets these bytes back
	p.WriteWindowUpdate(1, 1)
	p.headers(1, true, "checksum", "1")
	p.WriteData(3, true, nil)
	p.sync()
}

func TestHeaderOfHTTP1IsExplainedAndReset(t *testing.T) {
	p := dial(t, newSite(t, &patient, false, echo))
	p.request(1, true, "te", "gzip")
	p.expect("HEADERS 1 400", "DATA 1 44", "RST_STREAM 1 PROTOCOL_ERROR")
}

// faultySocket panics in Read or in Write.
type faultySocket struct {
	net.Conn
	reads bool
}

func (s faultySocket) Read(p []byte) (int, error) {
	if s.reads {
		panic("on purpose")
	}
	return s.Conn.Read(p)
}

func (s faultySocket) Write(p []byte) (int, error) {
	if !s.reads {
		panic("on purpose")
	}
	return s.Conn.Write(p)
}

func TestPanicOfAConnectionEndsOnlyIt(t *testing.T) {
	for _, reads := range []bool{true, false} {
		var log bytes.Buffer
		cfg := patient
		cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))
		s := Install(&http.Server{Handler: http.HandlerFunc(echo)}, cfg)
		_, server := net.Pipe()
		socket := faultySocket{server, reads}
		s.serve(socket, socket)
		if err := s.Shutdown(t.Context()); err != nil || !strings.Contains(log.String(), "on purpose") {
			t.Errorf("shutdown: %v; log: %s", err, &log)
		}
	}
}

func impatient() *Config {
	cfg := patient
	cfg.WriteTimeout = time.Second
	return &cfg
}

// writeForever writes until that fails.
func writeForever(failed chan<- error) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		var err error
		for data := make([]byte, 1<<20); err == nil; {
			_, err = w.Write(data)
		}
		failed <- err
	}
}

func TestResponseWithoutAWindowTimesOut(t *testing.T) {
	t.Parallel()
	for _, window := range []uint32{0, maxWindow} { // with the larger one, the connection's window ends first
		failed := make(chan error, 1)
		p := dial(t, newSite(t, impatient(), false, writeForever(failed)), http2.Setting{ID: http2.SettingInitialWindowSize, Val: window})
		p.request(1, true)
		got := p.skipTo("RST_STREAM")
		if err := <-failed; got != "RST_STREAM 1 INTERNAL_ERROR" || !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("window %d: got %s, and the handler %v", window, got, err)
		}
		p.sync()
	}
}

func TestConnectionThatIsNotReadTimesOut(t *testing.T) {
	t.Parallel()
	failed := make(chan error, 1)
	s := newSite(t, impatient(), false, writeForever(failed))
	p := dial(t, s, http2.Setting{ID: http2.SettingInitialWindowSize, Val: maxWindow})
	p.WriteWindowUpdate(0, maxWindow-defaultWindow)
	p.request(1, true)
	<-failed
	if err := s.h2.Shutdown(t.Context()); err != nil { // it waits for the end of the connection
		t.Error(err)
	}
}

func TestRequestsWaitWhileTheClientAcceptsNoData(t *testing.T) {
	var started atomic.Int32
	p := dial(t, newSite(t, &patient, false, func(w http.ResponseWriter, _ *http.Request) {
		if started.Add(1) == 1 {
			w.Write(make([]byte, defaultWindow+1))
		}
	}))
	p.request(1, true)
	p.skipTo("DATA 1 16383")
	p.request(3, true)
	p.request(5, false)
	p.expect("HEADERS 5 200 end", "RST_STREAM 5 NO_ERROR")
	p.sync()
	if started.Load() != 2 {
		t.Errorf("%d handlers have started, want 2", started.Load())
	}
	p.WriteRSTStream(1, http2.ErrCodeCancel)
	p.WriteWindowUpdate(0, 1)
	p.expect("HEADERS 3 200 end")
}

func TestPausedStreamsBlockNoOther(t *testing.T) {
	const streams = 2 * connWindow / streamWindow
	var filled, clients sync.WaitGroup
	s := newSite(t, &patient, false, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/pause" {
			n, _ := io.Copy(io.Discard, r.Body)
			fmt.Fprint(w, n)
			return
		}
		io.CopyN(io.Discard, r.Body, 2*FreeBytes)
		b, _ := r.Body.(*body)
		b.conn.mu.Lock()
		for b.stream.inflow.open > 0 && b.stream.err == nil {
			b.stream.changed.Wait()
		}
		b.conn.mu.Unlock()
		filled.Done()
		<-r.Context().Done()
	})
	s.do(t, http.MethodGet, "/", nil).Body.Close() // the others share its connection
	filled.Add(streams)
	for range streams {
		clients.Go(func() {
			if r, err := s.client.Post(s.URL+"/pause", "", io.LimitReader(rand.Reader, 2*streamWindow)); err == nil {
				r.Body.Close()
			}
		})
	}
	filled.Wait()
	r := s.do(t, http.MethodPost, "/", bytes.NewReader(make([]byte, streamWindow)))
	defer r.Body.Close()
	if got, err := io.ReadAll(r.Body); string(got) != fmt.Sprint(streamWindow) {
		t.Errorf("read %s bytes, %v", got, err)
	}
	s.h2.Close()
	clients.Wait()
}
