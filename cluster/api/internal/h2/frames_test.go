package h2

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

// peer is a client that sends single frames.
type peer struct {
	*http2.Framer
	t       *testing.T
	socket  net.Conn
	encoder *hpack.Encoder
	block   bytes.Buffer
}

func connect(t *testing.T, s *site, preface string) *peer {
	socket, err := net.Dial("tcp", s.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	io.WriteString(socket, preface)
	return newPeer(t, socket)
}

func newPeer(t *testing.T, socket net.Conn) *peer {
	t.Cleanup(func() { socket.Close() })
	p := &peer{Framer: http2.NewFramer(socket, socket), t: t, socket: socket}
	p.encoder = hpack.NewEncoder(&p.block)
	p.ReadMetaHeaders = hpack.NewDecoder(headerTableBytes, nil)
	p.AllowIllegalWrites = true
	return p
}

// dial waits for the server's settings before it sends its own, as gRPC clients may.
func dial(t *testing.T, s *site, settings ...http2.Setting) *peer {
	p := connect(t, s, http2.ClientPreface)
	if f, err := p.ReadFrame(); err != nil || f.Header().Type != http2.FrameSettings {
		t.Fatalf("first frame: %v, %v", f, err)
	}
	p.WriteSettings(settings...)
	return p
}

// request sends a POST request with further headers.
func (p *peer) request(id uint32, end bool, headers ...string) {
	p.headers(id, end, append([]string{":method", "POST", ":scheme", "http", ":path", "/"}, headers...)...)
}

func (p *peer) headers(id uint32, end bool, headers ...string) {
	p.block.Reset()
	for i := 0; i < len(headers); i += 2 {
		p.encoder.WriteField(hpack.HeaderField{Name: headers[i], Value: headers[i+1]})
	}
	p.WriteHeaders(http2.HeadersFrameParam{StreamID: id, BlockFragment: p.block.Bytes(), EndStream: end, EndHeaders: true})
}

// next describes the next frame, except settings and window updates. It returns "EOF" if the server has closed the
// connection. Any other read error, such as a timeout, fails the test.
func (p *peer) next() string {
	p.t.Helper()
	for {
		frame, err := p.ReadFrame()
		// The kernel resets a connection that the server closes with unread data.
		if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
			return "EOF"
		}
		if err != nil {
			p.t.Fatalf("read a frame: %v", err)
		}
		end := ""
		if frame.Header().Flags.Has(http2.FlagDataEndStream) {
			end = " end"
		}
		switch f := frame.(type) {
		case *http2.MetaHeadersFrame:
			return fmt.Sprint("HEADERS ", f.StreamID, " ", f.PseudoValue("status"), end)
		case *http2.DataFrame:
			return fmt.Sprint("DATA ", f.StreamID, " ", len(f.Data()), end)
		case *http2.RSTStreamFrame:
			return fmt.Sprint("RST_STREAM ", f.StreamID, " ", f.ErrCode)
		case *http2.GoAwayFrame:
			return fmt.Sprint("GOAWAY ", f.LastStreamID, " ", f.ErrCode)
		case *http2.PingFrame:
			return "PING"
		}
	}
}

func (p *peer) expect(frames ...string) {
	p.t.Helper()
	for _, want := range frames {
		if got := p.next(); got != want {
			p.t.Fatalf("got %s, want %s", got, want)
		}
	}
}

// sync waits until the server has read all frames, and checks that it has sent none.
func (p *peer) sync() {
	p.t.Helper()
	p.WritePing(false, [8]byte{})
	p.expect("PING")
}

// fill sends n bytes of a body.
func (p *peer) fill(id uint32, n int) {
	for ; n > 0; n -= frameBytes {
		p.WriteData(id, false, make([]byte, min(n, frameBytes)))
	}
}

func waitForCancel(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

func TestMistakesOfClients(t *testing.T) {
	const malformed, broken = "RST_STREAM 1 PROTOCOL_ERROR", "GOAWAY 0 PROTOCOL_ERROR"
	cfg := patient
	cfg.HeaderBytes = 1000
	s := newSite(t, &cfg, false, waitForCancel)
	large := strings.Repeat("a", 800)
	for _, test := range []struct {
		name, want string
		send       func(p *peer)
	}{
		{"no path", malformed, func(p *peer) { p.headers(1, true, ":method", "GET", ":scheme", "http") }},
		{"no method", malformed, func(p *peer) { p.headers(1, true, ":path", "/", ":scheme", "http") }},
		{"absolute path", malformed, func(p *peer) { p.headers(1, true, ":method", "GET", ":scheme", "http", ":path", "http://a/") }},
		{"user in the authority", malformed, func(p *peer) { p.request(1, true, ":authority", "u@a") }},
		{"upper case", malformed, func(p *peer) { p.request(1, true, "Name", "a") }},
		{"line break", malformed, func(p *peer) { p.request(1, true, "name", "a\r\nb") }},
		{"length without a body", malformed, func(p *peer) { p.request(1, true, "content-length", "1") }},
		{"negative length", malformed, func(p *peer) { p.request(1, false, "content-length", "-1") }},
		{"two lengths", malformed, func(p *peer) { p.request(1, false, "content-length", "1", "content-length", "2") }},
		{"long body", malformed, func(p *peer) { p.request(1, false, "content-length", "1"); p.fill(1, 2) }},
		{"short body", malformed, func(p *peer) { p.request(1, false, "content-length", "1"); p.WriteData(1, true, nil) }},
		{"trailers that don't end", malformed, func(p *peer) { p.request(1, false); p.headers(1, false, "a", "b") }},
		{"header of HTTP/1", "HEADERS 1 400", func(p *peer) { p.request(1, true, "transfer-encoding", "chunked") }},
		{"large headers", "HEADERS 1 431", func(p *peer) { p.request(1, true, "a", large, "b", large) }},
		{"data after the end", "RST_STREAM 1 STREAM_CLOSED", func(p *peer) { p.request(1, true); p.fill(1, 1) }},
		{"lower stream ID", "GOAWAY 3 PROTOCOL_ERROR", func(p *peer) { p.request(3, true); p.request(1, true) }},
		{
			"beyond the stream's window", "RST_STREAM 1 FLOW_CONTROL_ERROR",
			func(p *peer) { p.request(1, false); p.fill(1, defaultWindow+1) },
		},
		{
			"stream window too large", "RST_STREAM 1 FLOW_CONTROL_ERROR",
			func(p *peer) { p.request(1, true); p.WriteWindowUpdate(1, maxWindow) },
		},
		{"beyond the connection's window", fmt.Sprint("GOAWAY ", 2*(connWindow/defaultWindow)+1, " FLOW_CONTROL_ERROR"), func(p *peer) {
			for i := range uint32(connWindow/defaultWindow + 1) {
				p.request(2*i+1, false)
				p.fill(2*i+1, defaultWindow)
			}
		}},
		{"connection window too large", "GOAWAY 0 FLOW_CONTROL_ERROR", func(p *peer) { p.WriteWindowUpdate(0, maxWindow) }},
		{"stream window too large after settings", "GOAWAY 1 FLOW_CONTROL_ERROR", func(p *peer) {
			p.request(1, true)
			p.WriteWindowUpdate(1, maxWindow-defaultWindow)
			p.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: defaultWindow + 1})
		}},
		{"too many settings", "GOAWAY 0 ENHANCE_YOUR_CALM", func(p *peer) { p.WriteSettings(make([]http2.Setting, maxSettings+1)...) }},
		{
			"data after a reset", "RST_STREAM 1 STREAM_CLOSED",
			func(p *peer) { p.request(1, false); p.WriteRSTStream(1, 0); p.fill(1, 3*frameBytes) },
		},
		{"headers that depend on themselves", malformed, func(p *peer) {
			p.WriteHeaders(http2.HeadersFrameParam{
				StreamID: 1, BlockFragment: []byte{0x83, 0x86, 0x84}, EndHeaders: true, Priority: http2.PriorityParam{StreamDep: 1},
			})
		}},
		{
			"stream that depends on itself", malformed,
			func(p *peer) { p.request(1, true); p.WritePriority(1, http2.PriorityParam{StreamDep: 1}) },
		},
		{"error of an idle stream", broken, func(p *peer) { p.WriteWindowUpdate(1, 0) }},
		{"even stream ID", broken, func(p *peer) { p.request(2, true) }},
		{"data without headers", broken, func(p *peer) { p.fill(1, 1) }},
		{"invalid setting", broken, func(p *peer) { p.WriteSettings(http2.Setting{ID: http2.SettingMaxFrameSize, Val: 1}) }},
		{"padding beyond the headers", broken, func(p *peer) {
			p.WriteRawFrame(http2.FrameHeaders, http2.FlagHeadersPadded|http2.FlagHeadersEndHeaders, 1, []byte{9})
		}},
		{"large frame", "GOAWAY 0 FRAME_SIZE_ERROR", func(p *peer) { p.WriteData(1, false, make([]byte, frameBytes+1)) }},
		{"undecodable headers", "GOAWAY 0 COMPRESSION_ERROR", func(p *peer) {
			p.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: []byte{0xff, 0x7f}, EndHeaders: true})
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			p := dial(t, s)
			test.send(p)
			p.expect(test.want)
			switch kind, _, _ := strings.Cut(test.want, " "); kind {
			case "GOAWAY":
				p.expect("EOF")
			case "RST_STREAM":
				p.sync()
			}
		})
	}
}

func TestPaddingAndTrailersOfARequest(t *testing.T) {
	p := dial(t, newSite(t, &patient, false, echo))
	p.request(1, false, "content-length", "3")
	p.WriteDataPadded(1, false, []byte("abc"), make([]byte, 10))
	p.headers(1, true, "checksum", "1")
	p.expect("HEADERS 1 200", "DATA 1 3 end")
}

func TestStreamsAreLimited(t *testing.T) {
	p := dial(t, newSite(t, &patient, false, waitForCancel))
	for i := range uint32(maxStreams + 1) {
		p.request(2*i+1, true)
	}
	p.expect(fmt.Sprint("RST_STREAM ", 2*maxStreams+1, " REFUSED_STREAM"))
	p.WriteRSTStream(1, http2.ErrCodeCancel)
	p.request(2*maxStreams+3, true)
	p.sync()
}

func TestHandlersOfCanceledRequestsAreLimited(t *testing.T) {
	started := make(chan struct{})
	release := make(chan struct{})
	defer close(release)
	p := dial(t, newSite(t, &patient, false, func(http.ResponseWriter, *http.Request) {
		started <- struct{}{}
		<-release
	}))
	for i := range uint32(maxHandlers) {
		p.request(2*i+1, true)
		<-started
		p.WriteRSTStream(2*i+1, http2.ErrCodeCancel)
	}
	p.request(2*maxHandlers+1, true)
	p.expect(fmt.Sprint("RST_STREAM ", 2*maxHandlers+1, " REFUSED_STREAM"))
}

func TestClientThatNeverReadsIsDisconnected(t *testing.T) {
	t.Parallel()
	s := Install(&http.Server{Handler: http.HandlerFunc(echo)}, *impatient())
	client, server := net.Pipe() // it has no buffer
	defer client.Close()
	go s.serve(server, server)
	io.WriteString(client, http2.ClientPreface)
	framer := http2.NewFramer(client, nil)
	for err := framer.WriteSettings(); err == nil; {
		err = framer.WritePing(false, [8]byte{})
	}
	if err := s.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestResponseFollowsTheWindowsOfTheClient(t *testing.T) {
	window := func(n uint32) http2.Setting { return http2.Setting{ID: http2.SettingInitialWindowSize, Val: n} }
	p := dial(t, newSite(t, &patient, false, func(w http.ResponseWriter, _ *http.Request) { w.Write(make([]byte, 20)) }), window(5))
	p.request(1, true)
	p.expect("HEADERS 1 200", "DATA 1 5")
	p.WriteSettings(window(2)) // the window is now -3
	p.WriteWindowUpdate(1, 3)
	p.sync()
	p.request(3, true) // a blocked stream does not block others
	p.expect("HEADERS 3 200", "DATA 3 2")
	p.WriteRSTStream(3, http2.ErrCodeCancel)
	p.WriteWindowUpdate(1, 4)
	p.expect("DATA 1 4")
	p.WriteSettings(window(100))
	p.expect("DATA 1 11 end")
}

func TestBlockedStreamsTakeTurns(t *testing.T) {
	p := dial(t, newSite(t, &patient, false, func(w http.ResponseWriter, _ *http.Request) { w.Write(make([]byte, 1<<20)) }),
		http2.Setting{ID: http2.SettingInitialWindowSize, Val: 1 << 20})
	p.request(1, true)
	p.expect("HEADERS 1 200", "DATA 1 16384", "DATA 1 16384", "DATA 1 16384", "DATA 1 16383")
	p.request(3, false)
	p.expect("HEADERS 3 200")
	p.WriteWindowUpdate(0, 4*frameBytes)
	p.expect("DATA 1 16384", "DATA 3 16384", "DATA 1 16384", "DATA 3 16384")
}
