package h2

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

// framesOf returns what a client sends after its preface.
func framesOf(send func(p *peer)) []byte {
	var frames bytes.Buffer
	p := &peer{Framer: http2.NewFramer(&frames, nil)}
	p.encoder = hpack.NewEncoder(&p.block)
	p.AllowIllegalWrites = true
	p.WriteSettings()
	send(p)
	return frames.Bytes()
}

// conversations are the seeds of FuzzFrames. The header "do" selects a handler of serveAny.
var conversations = []func(p *peer){
	func(p *peer) {
		p.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: 2})
		p.request(1, false, "expect", "100-continue", "content-length", "3")
		p.WriteDataPadded(1, true, []byte("abc"), []byte{0})
		p.request(3, false)
		p.WriteWindowUpdate(1, 1)
		p.headers(3, true, "a", "b")
		p.WriteRSTStream(3, http2.ErrCodeCancel)
		p.WriteGoAway(0, http2.ErrCodeNo, nil)
	},
	func(p *peer) {
		p.request(1, false, "do", "0")
		p.fill(1, 3)
		p.headers(1, true, "a", "b")
		p.request(3, true, "te", "gzip")
		p.request(5, true, "do", "4")
	},
	func(p *peer) {
		p.request(1, true, "do", "1")
		p.request(3, true, "do", "1")
		p.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: 1 << 20}, http2.Setting{ID: http2.SettingHeaderTableSize})
		p.WriteWindowUpdate(0, 1<<16)
		p.WriteRSTStream(1, http2.ErrCodeCancel)
		p.WritePing(false, [8]byte{})
	},
	func(p *peer) {
		p.request(1, false, "do", "2")
		p.request(3, true, "do", "3")
		p.request(5, true)
		p.WritePing(true, goAwayPing)
		p.request(7, false)
		p.fill(7, 1)
		p.WriteRSTStream(1, http2.ErrCodeCancel)
	},
	func(p *peer) {
		p.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: []byte{0x83, 0x86}, Priority: http2.PriorityParam{StreamDep: 3}})
		p.WriteContinuation(1, true, []byte{0x84})
		p.WritePriority(1, http2.PriorityParam{Weight: 1})
		p.fill(1, FreeBytes+1)
		p.WriteData(1, true, nil)
	},
}

func serveAny(w http.ResponseWriter, r *http.Request) {
	switch r.Header.Get("Do") {
	case "0":
	case "1":
		w.Write(make([]byte, 2*defaultWindow))
		w.Header().Set(http.TrailerPrefix+"Sum", "0")
	case "2":
		<-r.Context().Done()
	case "3":
		w.Header().Set("Connection", "close")
	case "4":
		panic(http.ErrAbortHandler)
	default:
		echo(w, r)
	}
}

// FuzzFrames sends frames in pieces of a size, with a shutdown before one of the pieces, to a server whose
// time limits then expire. The server must not panic, break the protocol, lose a part of a window, or keep a
// goroutine. A client that does not read must be disconnected.
func FuzzFrames(f *testing.F) {
	for _, send := range conversations {
		f.Add(framesOf(send), uint16(1<<15), uint8(255), true)
		f.Add(framesOf(send), uint16(20), uint8(3), true)
		f.Add(framesOf(send), uint16(9), uint8(255), false)
	}
	f.Fuzz(func(t *testing.T, frames []byte, size uint16, shutdownAt uint8, reads bool) {
		synctest.Test(t, func(t *testing.T) {
			var log strings.Builder
			cfg := patient
			cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))
			s := Install(&http.Server{Handler: http.HandlerFunc(serveAny)}, cfg)
			client, server := net.Pipe()
			var all sync.WaitGroup
			all.Go(func() { s.serve(server, server) })
			if reads {
				all.Go(func() { checkFrames(t, client) })
			}
			io.WriteString(client, http2.ClientPreface)
			for i := 0; len(frames) > 0; i++ {
				if i == int(shutdownAt) {
					s.drain()
				}
				n := min(len(frames), max(int(size), 1+len(frames)/500))
				client.Write(frames[:n])
				frames = frames[n:]
				synctest.Wait()
				checkWindows(t, s)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Hour)
			defer cancel()
			if err := s.Shutdown(ctx); err != nil && !reads {
				t.Errorf("a client that does not read keeps its connection: %v", err)
			}
			client.Close()
			all.Wait()
			if log.Len() > 0 {
				t.Error(&log)
			}
		})
	})
}

// checkWindows checks that each byte of the server's windows is open, buffered or consumed.
func checkWindows(t *testing.T, s *Server) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.conns {
		c.mu.Lock()
		total, extra := c.inflow.open+c.inflow.consumed, c.spareWindow
		for _, st := range c.streams {
			total += st.body.Len()
			extra += st.extraWindow
		}
		if total != connWindow || extra != extraWindows || c.spareWindow < 0 {
			t.Errorf("the window has %d of %d bytes, and %d of %d extra ones", total, connWindow, extra, extraWindows)
		}
		c.mu.Unlock()
	}
}

// checkFrames reads the server's frames until the connection ends.
func checkFrames(t *testing.T, from io.Reader) {
	defer io.Copy(io.Discard, from)
	framer := http2.NewFramer(nil, from)
	framer.SetMaxReadFrameSize(frameBytes)
	framer.ReadMetaHeaders = hpack.NewDecoder(headerTableBytes, nil)
	begun := map[uint32]bool{}
	ended := map[uint32]bool{}
	reset := map[uint32]bool{}
	lastID := uint32(maxStreamID)
	for {
		frame, err := framer.ReadFrame()
		if err != nil {
			if !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) && !errors.Is(err, io.ErrClosedPipe) {
				t.Errorf("invalid frame: %v", err)
			}
			return
		}
		h := frame.Header()
		valid := !reset[h.StreamID]
		switch f := frame.(type) {
		case *http2.MetaHeadersFrame:
			valid = valid && !ended[h.StreamID] && h.StreamID <= lastID
			begun[h.StreamID] = true
			ended[h.StreamID] = f.StreamEnded()
		case *http2.DataFrame:
			valid = valid && begun[h.StreamID] && !ended[h.StreamID]
			ended[h.StreamID] = f.StreamEnded()
		case *http2.RSTStreamFrame:
			reset[h.StreamID] = true
		case *http2.GoAwayFrame:
			valid, lastID = f.LastStreamID <= lastID, f.LastStreamID
		}
		if !valid {
			t.Errorf("the protocol does not allow %v here", h)
		}
	}
}
