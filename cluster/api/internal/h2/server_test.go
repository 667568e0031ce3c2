package h2

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

func TestMain(m *testing.M) { testkit.MainWithoutLeaks(m) }

var patient = Config{
	Logger: slog.New(slog.DiscardHandler), HeaderBytes: 64 << 10,
	PrefaceTimeout: time.Hour, IdleTimeout: time.Hour, WriteTimeout: time.Hour, GoAwayTimeout: time.Hour,
}

// goingAway is the first GOAWAY of a connection that ends without an error.
var goingAway = fmt.Sprint("GOAWAY ", maxStreamID, " NO_ERROR")

// site is a server with a client of net/http.
type site struct {
	*httptest.Server
	h2     *Server
	client *http.Client
}

// newSite starts a server. Without a Config, net/http serves HTTP/2.
func newSite(t *testing.T, cfg *Config, secure bool, h http.HandlerFunc) *site {
	s := &site{Server: httptest.NewUnstartedServer(h)}
	t.Cleanup(s.Close)
	if cfg != nil {
		s.h2 = Install(s.Config, *cfg)
		t.Cleanup(s.h2.Close)
	}
	s.EnableHTTP2 = secure
	if secure {
		s.StartTLS()
		s.client = s.Client()
		return s
	}
	s.Start()
	transport := &http.Transport{Protocols: new(http.Protocols), ExpectContinueTimeout: time.Hour}
	transport.Protocols.SetUnencryptedHTTP2(true)
	t.Cleanup(transport.CloseIdleConnections)
	s.client = &http.Client{Transport: transport}
	return s
}

func (s *site) do(t *testing.T, method, path string, body io.Reader, headers ...string) *http.Response {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, s.URL+path, body)
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Add(headers[i], headers[i+1])
	}
	response, err := s.client.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	return response
}

func TestHandlersSeeWhatNetHTTPShowsThem(t *testing.T) {
	long := strings.Repeat("~", 3*frameBytes)
	handlers := map[string]http.HandlerFunc{
		"/empty": func(http.ResponseWriter, *http.Request) {},
		"/request/a%2Fb?q=1": func(w http.ResponseWriter, r *http.Request) {
			body, err := io.ReadAll(r.Body)
			_, local := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
			_, host := r.Context().Value(http.ServerContextKey).(*http.Server)
			fmt.Fprintln(w, r.Method, r.Proto, r.URL.Path, r.URL.RawPath, r.URL.RawQuery, r.Header, r.ContentLength, string(body), err,
				r.TLS.NegotiatedProtocol, r.Host != "", r.RemoteAddr != "", local, host)
		},
		"/sniffed": func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "<html></html>") },
		"/large":   func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, long) },
		"/flushed": func(w http.ResponseWriter, _ *http.Request) {
			io.WriteString(w, "a")
			w.(http.Flusher).Flush()
			io.WriteString(w, "b")
		},
		"/no-content": func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusNoContent)
			io.WriteString(w, "dropped")
		},
		"/early-hints": func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusEarlyHints)
			w.WriteHeader(http.StatusTeapot)
		},
		"/headers": func(w http.ResponseWriter, _ *http.Request) {
			h := w.Header()
			h["Twice"] = []string{"1", "2"}
			h["Long"] = []string{long}
			h["Bad Name"] = []string{"x"}
			h["Bad-Value"] = []string{"a\r\nb"}
			h["Transfer-Encoding"], h["Content-Type"] = []string{"identity"}, nil
			io.WriteString(w, "body")
			h.Set("Too-Late", "x")
		},
		"/trailers": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Trailer", "declared, Unset")
			io.WriteString(w, "body")
			w.Header().Set("Declared", "1")
			w.Header().Set(http.TrailerPrefix+"Undeclared", "2")
		},
	}
	serve := func(w http.ResponseWriter, r *http.Request) { handlers[r.RequestURI](w, r) }
	ours := newSite(t, &patient, true, serve)
	standard := newSite(t, nil, true, serve)
	for path := range handlers {
		for _, method := range []string{http.MethodGet, http.MethodHead, http.MethodPost} {
			ask := func(s *site) []any {
				var body io.Reader
				if method == http.MethodPost {
					body = strings.NewReader("request")
				}
				r := s.do(t, method, path, body, "Cookie", "a=1; b=2", "X-Twice", "1", "X-Twice", "2")
				defer r.Body.Close()
				text, err := io.ReadAll(r.Body)
				_, dateErr := http.ParseTime(r.Header.Get("Date"))
				r.Header.Del("Date")
				return []any{r.Proto, r.StatusCode, r.Header, string(text), r.Trailer, err, dateErr}
			}
			if diff := cmp.Diff(ask(standard), ask(ours)); diff != "" {
				t.Errorf("%s %s (-net/http +ours):\n%s", method, path, diff)
			}
		}
	}
}

func echo(w http.ResponseWriter, r *http.Request) { io.Copy(w, r.Body) }

func TestBodiesLargerThanAllWindows(t *testing.T) {
	s := newSite(t, &patient, false, echo)
	data := make([]byte, connWindow+streamWindow+1)
	rand.Read(data)
	var all sync.WaitGroup
	for i := range 40 {
		all.Go(func() {
			want := data[:len(data)>>(i/2)]
			r, err := s.client.Post(s.URL, "", bytes.NewReader(want))
			if err != nil {
				t.Error(err)
				return
			}
			defer r.Body.Close()
			if got, err := io.ReadAll(r.Body); err != nil || !bytes.Equal(got, want) {
				t.Errorf("got %d of %d bytes, %v", len(got), len(want), err)
			}
		})
	}
	all.Wait()
}

func TestUnreadBodiesReturnTheirWindow(t *testing.T) {
	s := newSite(t, &patient, false, func(_ http.ResponseWriter, r *http.Request) { io.CopyN(io.Discard, r.Body, 1) })
	data := make([]byte, firstWindow)
	for range 2 * connWindow / firstWindow {
		s.do(t, http.MethodPost, "/", bytes.NewReader(data)).Body.Close()
	}
}

func TestPausedBodiesBlockNoOther(t *testing.T) {
	var paused, clients sync.WaitGroup
	resume := make(chan struct{})
	s := newSite(t, &patient, false, func(w http.ResponseWriter, r *http.Request) {
		n, _ := io.CopyN(io.Discard, r.Body, FreeBytes)
		if r.URL.Path == "/pause" {
			paused.Done()
			<-resume
		}
		rest, _ := io.Copy(io.Discard, r.Body)
		fmt.Fprint(w, n+rest)
	})
	data := make([]byte, streamWindow)
	post := func(path string) {
		r, err := s.client.Post(s.URL+path, "", bytes.NewReader(data))
		if err != nil {
			t.Error(err)
			return
		}
		defer r.Body.Close()
		if got, _ := io.ReadAll(r.Body); string(got) != fmt.Sprint(len(data)) {
			t.Errorf("%s read %s bytes", path, got)
		}
	}
	post("/") // the others share its connection
	for range 2 * connWindow / streamWindow {
		paused.Add(1)
		clients.Go(func() { post("/pause") })
	}
	paused.Wait()
	post("/")
	close(resume)
	clients.Wait()
}

func TestExpectContinue(t *testing.T) {
	r := newSite(t, &patient, false, echo).do(t, http.MethodPost, "/", strings.NewReader("body"), "Expect", "100-continue")
	defer r.Body.Close()
	if got, err := io.ReadAll(r.Body); string(got) != "body" {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestHTTP1StaysWithNetHTTP(t *testing.T) {
	s := newSite(t, &patient, false, echo)
	s.client = s.Client()
	r := s.do(t, http.MethodGet, "/", nil)
	r.Body.Close()
	if r.Proto != "HTTP/1.1" || r.StatusCode != http.StatusOK {
		t.Errorf("got %s %s", r.Proto, r.Status)
	}
}

func TestBlockedReadEnds(t *testing.T) {
	for name, test := range map[string]struct {
		end  func(w http.ResponseWriter, r *http.Request)
		want error
	}{
		"deadline": {func(w http.ResponseWriter, _ *http.Request) {
			http.NewResponseController(w).SetReadDeadline(time.Now().Add(time.Millisecond))
		}, os.ErrDeadlineExceeded},
		"Close": {func(_ http.ResponseWriter, r *http.Request) { r.Body.Close() }, http.ErrBodyReadAfterClose},
	} {
		read := make(chan error, 1)
		s := newSite(t, &patient, false, func(w http.ResponseWriter, r *http.Request) {
			go test.end(w, r)
			_, err := r.Body.Read(make([]byte, 1))
			read <- err
		})
		p := dial(t, s)
		p.request(1, false)
		if err := <-read; !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
		p.expect("HEADERS 1 200 end", "RST_STREAM 1 NO_ERROR")
	}
}

func TestWriteDeadlineEndsABlockedWrite(t *testing.T) {
	written := make(chan error, 1)
	p := dial(t, newSite(t, &patient, false, func(w http.ResponseWriter, _ *http.Request) {
		w.Write(make([]byte, defaultWindow))
		http.NewResponseController(w).SetWriteDeadline(time.Now().Add(time.Millisecond))
		_, err := w.Write(make([]byte, frameBytes))
		written <- err
	}))
	p.request(1, true)
	if err := <-written; !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("got %v", err)
	}
	p.expect("HEADERS 1 200", "DATA 1 16384", "DATA 1 16384", "DATA 1 16384", "DATA 1 16383", "RST_STREAM 1 INTERNAL_ERROR")
}

func TestPanicResetsOnlyItsStream(t *testing.T) {
	p := dial(t, newSite(t, &patient, false, func(_ http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Panic") != "" {
			panic("on purpose")
		}
	}))
	p.request(1, true, "panic", "yes")
	p.expect("RST_STREAM 1 INTERNAL_ERROR")
	p.request(3, true)
	p.expect("HEADERS 3 200 end")
}

func TestShutdownAnswersOpenRequests(t *testing.T) {
	s := newSite(t, &patient, false, echo)
	p := dial(t, s)
	p.request(1, false)
	p.sync()
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.h2.Shutdown(canceled); !errors.Is(err, context.Canceled) {
		t.Fatalf("with an open request: %v", err)
	}
	p.expect(goingAway, "PING")
	p.request(3, true) // it was on its way
	p.expect("HEADERS 3 200 end")
	p.WritePing(true, goAwayPing)
	p.expect("GOAWAY 3 NO_ERROR")
	p.request(5, true)
	p.expect("RST_STREAM 5 REFUSED_STREAM")
	p.WriteData(1, true, []byte("abc"))
	p.expect("HEADERS 1 200", "DATA 1 3 end", "EOF")
	p.socket.Close()
	if err := s.h2.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestHostShutdownEndsTLSConnections(t *testing.T) {
	s := newSite(t, &patient, true, echo)
	s.do(t, http.MethodGet, "/", nil).Body.Close()
	if err := errors.Join(s.Config.Shutdown(t.Context()), s.h2.Shutdown(t.Context())); err != nil {
		t.Error(err)
	}
}

func TestRequestsEndWithTheirConnection(t *testing.T) {
	for _, end := range []func(*site, *peer){
		func(s *site, _ *peer) { s.h2.Close() },
		func(_ *site, p *peer) { p.socket.Close() },
		func(_ *site, p *peer) { p.WriteRSTStream(1, 0) },
	} {
		contexts := make(chan context.Context)
		s := newSite(t, &patient, false, func(_ http.ResponseWriter, r *http.Request) {
			contexts <- r.Context()
			<-r.Context().Done()
		})
		p := dial(t, s)
		p.request(1, true)
		ctx := <-contexts
		end(s, p)
		<-ctx.Done()
	}
}

func TestIdleConnectionCloses(t *testing.T) {
	cfg := patient
	cfg.IdleTimeout, cfg.GoAwayTimeout = time.Millisecond, time.Millisecond
	dial(t, newSite(t, &cfg, false, echo)).expect(goingAway, "PING", "GOAWAY 0 NO_ERROR", "EOF")
}

func TestIncompletePrefaceTimesOut(t *testing.T) {
	cfg := patient
	cfg.PrefaceTimeout = time.Millisecond
	connect(t, newSite(t, &cfg, false, echo), prefaceRequest).expect("EOF")
}
