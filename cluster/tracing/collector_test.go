package tracing

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	service "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	_ "google.golang.org/grpc/encoding/gzip"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
	"github.com/ringmaster/ringmaster/messages"
)

var protocols = []string{"grpc", "http/protobuf", "http/json"}

// receiver is a collector for all protocols, with OpenTelemetry's own messages and grpc-go's server.
type receiver struct {
	service.UnimplementedTraceServiceServer

	// answer decides about each request; nil accepts all.
	answer   func(context.Context) (*service.ExportTraceServiceResponse, error)
	requests chan *service.ExportTraceServiceRequest
	headers  chan http.Header
	server   *httptest.Server
}

func newReceiver(t *testing.T) *receiver {
	r := &receiver{requests: make(chan *service.ExportTraceServiceRequest, 10), headers: make(chan http.Header, 10)}
	stock := grpc.NewServer()
	service.RegisterTraceServiceServer(stock, r)
	r.server = testnodes.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		r.headers <- request.Header
		if strings.HasPrefix(request.Header.Get("Content-Type"), "application/grpc") {
			stock.ServeHTTP(w, request)
		} else if err := r.serveHTTP(w, request); err != nil {
			t.Error(err)
		}
	}))
	r.server.Config.Protocols = &http.Protocols{}
	r.server.Config.Protocols.SetHTTP1(true)
	r.server.Config.Protocols.SetHTTP2(true)
	r.server.Config.Protocols.SetUnencryptedHTTP2(true)
	r.server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	r.server.EnableHTTP2 = true
	t.Cleanup(r.server.Close)
	return r
}

func (r *receiver) Export(ctx context.Context, request *service.ExportTraceServiceRequest) (*service.ExportTraceServiceResponse, error) {
	r.requests <- request
	if r.answer == nil {
		return &service.ExportTraceServiceResponse{}, nil
	}
	return r.answer(ctx)
}

func (r *receiver) serveHTTP(w http.ResponseWriter, request *http.Request) (err error) {
	in := io.Reader(request.Body)
	if request.Header.Get("Content-Encoding") == "gzip" {
		in, err = gzip.NewReader(in)
		if err != nil {
			return err
		}
	}
	body, err := io.ReadAll(in)
	if err != nil {
		return err
	}
	marshal, unmarshal := proto.Marshal, proto.Unmarshal
	if request.Header.Get("Content-Type") == "application/json" {
		marshal, unmarshal = protojson.Marshal, unmarshalJSON
	}
	var decoded service.ExportTraceServiceRequest
	if err := unmarshal(body, &decoded); err != nil {
		return err
	}
	response, err := r.Export(request.Context(), &decoded)
	if err != nil {
		code := http.StatusBadRequest
		retryable := status.Code(err) != codes.InvalidArgument
		if retryable {
			code = http.StatusServiceUnavailable
		}
		for _, detail := range status.Convert(err).Details() {
			w.Header().Set("Retry-After", strings.TrimSuffix(detail.(*errdetails.RetryInfo).GetRetryDelay().AsDuration().String(), "s"))
		}
		http.Error(w, err.Error(), code)
		return nil
	}
	body, err = marshal(response)
	w.Header().Set("Content-Type", request.Header.Get("Content-Type"))
	_, _ = w.Write(body)
	return err
}

var (
	jsonID    = regexp.MustCompile(`"(?:traceId|spanId|parentSpanId)": *"([^"]*)"`)
	namedEnum = regexp.MustCompile(`"(?:SPAN_KIND|STATUS_CODE)_`)
)

// unmarshalJSON reads the JSON of OTLP, in which IDs are hex and enums are numbers.
func unmarshalJSON(body []byte, m proto.Message) error {
	if namedEnum.Match(body) {
		return errors.New("an enum has a name: " + string(body))
	}
	for _, match := range jsonID.FindAllSubmatch(body, -1) {
		id, err := hex.DecodeString(string(match[1]))
		if err != nil {
			return err
		}
		body = bytes.Replace(body, match[1], base64.StdEncoding.AppendEncode(nil, id), 1)
	}
	return protojson.Unmarshal(body, m)
}

// startWith starts a Tracer with variables in the form of [variables]. The log is complete after a flush.
func startWith(t *testing.T, env string) (*Tracer, *bytes.Buffer) {
	t.Helper()
	for pair := range strings.FieldsSeq(strings.ReplaceAll(env, "OTLP_", "EXPORTER_OTLP_")) {
		name, value, _ := strings.Cut(pair, "=")
		t.Setenv("OTEL_"+name, value)
	}
	log := &bytes.Buffer{}
	tracer, err := Start(t.Context(), Config{Sample: 1, Logger: slog.New(slog.NewTextHandler(log, nil))}.WithEnvironment(os.Getenv, false))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(tracer.Close)
	return tracer, log
}

var testCaller = &messages.TraceContext{
	TraceId: []byte("0123456789\xfa\xfb\xfc\xfd\xfe\xff"), SpanId: []byte("\x00parent\xff"), Sampled: true,
}

// export sends one span, and returns its ID and the log.
func export(t *testing.T, env string) (id []byte, log string) {
	t.Helper()
	tracer, written := startWith(t, env)
	s := tracer.StartSpan(testCaller, actors.SpanServer, "call")
	id = s.Context().GetSpanId()
	s.End()
	if err := tracer.provider.ForceFlush(t.Context()); err != nil {
		t.Fatal(err)
	}
	return id, written.String()
}

// forProtocols runs a test for each protocol, in virtual time, with a receiver that is not started yet.
func forProtocols(t *testing.T, test func(t *testing.T, r *receiver, env string)) {
	for _, protocol := range protocols {
		t.Run(protocol, func(t *testing.T) {
			testnodes.InVirtualTime(t, func(t *testing.T) {
				r := newReceiver(t)
				test(t, r, "OTLP_PROTOCOL="+protocol+" OTLP_ENDPOINT=http://"+r.server.Listener.Addr().String()+" ")
			})
		})
	}
}

func TestCollectorDecodesSpans(t *testing.T) {
	for _, compression := range []string{"none", "gzip"} {
		forProtocols(t, func(t *testing.T, r *receiver, env string) {
			r.server.Start()
			id, log := export(t, env+"OTLP_COMPRESSION="+compression+" OTLP_HEADERS=other=1 OTLP_TRACES_HEADERS=api-key=a%20b=,tenant=7")
			if log != "" || len(r.requests) != 1 {
				t.Fatalf("got %d requests, and the log %q", len(r.requests), log)
			}
			got := (<-r.requests).GetResourceSpans()[0].GetScopeSpans()[0].GetSpans()[0]
			if got.GetName() != "call" || got.GetKind().String() != "SPAN_KIND_SERVER" || !bytes.Equal(got.GetSpanId(), id) ||
				!bytes.Equal(got.GetTraceId(), testCaller.GetTraceId()) || !bytes.Equal(got.GetParentSpanId(), testCaller.GetSpanId()) {
				t.Errorf("got %v, want the span %x of %v", got, id, testCaller)
			}
			h := <-r.headers
			if h.Get("Api-Key") != "a b=" || h.Get("Tenant") != "7" || h.Get("Other") != "" {
				t.Errorf("got the headers %v, want those for traces", h)
			}
			if compressed := h.Get("Content-Encoding")+h.Get("Grpc-Encoding") == "gzip"; compressed != (compression == "gzip") {
				t.Errorf("got the headers %v with the compression %s", h, compression)
			}
			if isJSON := h.Get("Content-Type") == "application/json"; isJSON != strings.Contains(env, "json") {
				t.Errorf("got the content type %s", h.Get("Content-Type"))
			}
		})
	}
}

// Unlike a handler, grpc-go's own listener answers errors without a body, and sends pings.
func TestCollectorWithItsOwnListener(t *testing.T) {
	r := newReceiver(t)
	stock := grpc.NewServer()
	r.answer = func(ctx context.Context) (*service.ExportTraceServiceResponse, error) {
		if key := metadata.ValueFromIncomingContext(ctx, "api-key"); len(key) != 1 {
			return nil, status.Error(codes.Unauthenticated, "who are you")
		}
		return &service.ExportTraceServiceResponse{}, nil
	}
	service.RegisterTraceServiceServer(stock, r)
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = stock.Serve(listener) }()
	defer stock.Stop()
	env := "OTLP_PROTOCOL=grpc OTLP_INSECURE=true OTLP_ENDPOINT=" + listener.Addr().String()
	if _, log := export(t, env); !strings.Contains(log, "unauthenticated: who are you") {
		t.Errorf("without a key: got the log %q", log)
	}
	if _, log := export(t, env+" OTLP_HEADERS=api-key=1"); log != "" || len(r.requests) != 2 {
		t.Errorf("got %d requests, and the log %q", len(r.requests), log)
	}
}

func TestAnswersOfTheCollector(t *testing.T) {
	busy := func(pause time.Duration) error {
		s, _ := status.New(codes.ResourceExhausted, "busy").WithDetails(&errdetails.RetryInfo{RetryDelay: durationpb.New(pause)})
		return s.Err()
	}
	for name, test := range map[string]struct {
		first    error
		partly   *service.ExportTracePartialSuccess
		requests int
		log      string
	}{
		"unavailable":   {first: status.Error(codes.Unavailable, "starting"), requests: 2},
		"busy":          {first: busy(0), requests: 2},
		"busy for long": {first: busy(50 * time.Second), requests: 1, log: "busy"},
		"invalid":       {first: status.Error(codes.InvalidArgument, "nonsense"), requests: 1, log: "nonsense"},
		"no objection":  {partly: &service.ExportTracePartialSuccess{}, requests: 1},
		"partly": {
			partly: &service.ExportTracePartialSuccess{RejectedSpans: 300, ErrorMessage: "too old"}, requests: 1,
			log: "rejected 300 spans: too old",
		},
	} {
		t.Run(name, func(t *testing.T) {
			forProtocols(t, func(t *testing.T, r *receiver, env string) {
				r.answer = func(context.Context) (*service.ExportTraceServiceResponse, error) {
					if len(r.requests) == 1 && test.first != nil {
						return nil, test.first
					}
					return &service.ExportTraceServiceResponse{PartialSuccess: test.partly}, nil
				}
				r.server.Start()
				_, log := export(t, env)
				if len(r.requests) != test.requests || !strings.Contains(log, test.log) || (log == "") != (test.log == "") {
					t.Errorf("got %d requests and the log %q, want %d and %q", len(r.requests), log, test.requests, test.log)
				}
			})
		})
	}
}

func TestRetriesEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		attempts := 0
		err := retry(t.Context(), func(context.Context) error {
			attempts++
			return &temporaryError{error: io.EOF}
		})
		if took := time.Since(start); err == nil || attempts < 4 || attempts > 6 || took > retryPeriod {
			t.Errorf("got %v after %d attempts in %v", err, attempts, took)
		}
	})
}

func TestSilentCollector(t *testing.T) {
	forProtocols(t, func(t *testing.T, r *receiver, env string) {
		r.answer = func(ctx context.Context) (*service.ExportTraceServiceResponse, error) {
			<-ctx.Done()
			return nil, status.FromContextError(ctx.Err()).Err()
		}
		r.server.Start()
		// Only the end of the exporter can end this request.
		tracer, _ := startWith(t, env+"OTLP_TIMEOUT=0 BSP_EXPORT_TIMEOUT=3600000")
		tracer.StartSpan(nil, actors.SpanServer, "call").End()
		flushed := make(chan error)
		go func() { flushed <- tracer.provider.ForceFlush(t.Context()) }()
		<-r.requests
		if err := errors.Join(tracer.exporter.Shutdown(t.Context()), <-flushed); err != nil {
			t.Error(err)
		}
		if _, log := export(t, env+"OTLP_TIMEOUT=50"); !strings.Contains(log, "cannot export") {
			t.Errorf("after the timeout: got the log %q", log)
		}
	})
}

func TestCollectorWithCertificates(t *testing.T) {
	forProtocols(t, func(t *testing.T, r *receiver, env string) {
		r.server.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert, NextProtos: []string{"h2", "http/1.1"}}
		r.server.StartTLS()
		key, err := x509.MarshalPKCS8PrivateKey(r.server.TLS.Certificates[0].PrivateKey)
		t.Chdir(t.TempDir()) // the variables can't have a path with a space
		const certFile, keyFile = "cert", "key"
		if err := errors.Join(err,
			os.WriteFile(certFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: r.server.Certificate().Raw}), 0o600),
			os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), 0o600)); err != nil {
			t.Fatal(err)
		}
		secure := strings.Replace(env, "http://", "https://", 1)
		if _, log := export(t, secure+"OTLP_TIMEOUT=400"); !strings.Contains(log, "cannot export") || len(r.requests) != 0 {
			t.Errorf("with an unknown authority: got %d requests, and the log %q", len(r.requests), log)
		}
		files := "OTLP_TIMEOUT=10000 OTLP_CERTIFICATE=" + certFile + " OTLP_TRACES_CLIENT_CERTIFICATE=" + certFile +
			" OTLP_TRACES_CLIENT_KEY=" + keyFile
		if _, log := export(t, secure+files); log != "" || len(r.requests) != 1 {
			t.Errorf("got %d requests, and the log %q", len(r.requests), log)
		}
		// Only http:// with OTLP/HTTP overrides the certificates.
		if !strings.Contains(env, "grpc") {
			env = strings.Replace(env, "http://", "", 1)
		}
		if _, log := export(t, env); log != "" || len(r.requests) != 2 {
			t.Errorf("without https://: got %d requests, and the log %q", len(r.requests), log)
		}
		plain := newReceiver(t)
		plain.server.Start()
		_, log := export(t, "OTLP_PROTOCOL=http/protobuf OTLP_ENDPOINT="+plain.server.URL)
		if !strings.Contains(log, "ignoring the certificates") || len(plain.requests) != 1 {
			t.Errorf("with http://: got %d requests, and the log %q", len(plain.requests), log)
		}
	})
}

func TestBinaryHeadersOverGRPC(t *testing.T) {
	r := newReceiver(t)
	r.answer = func(ctx context.Context) (*service.ExportTraceServiceResponse, error) {
		if got := metadata.ValueFromIncomingContext(ctx, "key-bin"); len(got) != 1 || got[0] != "\x00a\xff\n" {
			t.Errorf("got the header %q", got)
		}
		return &service.ExportTraceServiceResponse{}, nil
	}
	r.server.Start()
	_, log := export(t, "OTLP_PROTOCOL=grpc OTLP_HEADERS=key-bin=%00a%FF%0A OTLP_ENDPOINT="+r.server.URL)
	if log != "" || len(r.requests) != 1 {
		t.Errorf("got %d requests, and the log %q", len(r.requests), log)
	}
}

func TestCollectorThatDisconnects(t *testing.T) {
	forProtocols(t, func(t *testing.T, r *receiver, env string) {
		var disconnected atomic.Bool
		r.answer = func(context.Context) (*service.ExportTraceServiceResponse, error) {
			if !disconnected.Swap(true) {
				r.server.CloseClientConnections()
			}
			return &service.ExportTraceServiceResponse{}, nil
		}
		r.server.Start()
		if _, log := export(t, env); log != "" || len(r.requests) != 2 {
			t.Errorf("got %d requests, and the log %q", len(r.requests), log)
		}
	})
}

func TestInvalidSettingsAreLoggedAndIgnored(t *testing.T) {
	for _, setting := range []string{
		"TIMEOUT=1s", "TRACES_TIMEOUT=-1", "COMPRESSION=zstd", "HEADERS=hunter2", "HEADERS=a=hunter2%", "HEADERS=a=hunter2%0Ab",
		"HEADERS=(=hunter2", "CERTIFICATE=missing", "CERTIFICATE=collector_test.go", "CLIENT_CERTIFICATE=missing",
	} {
		t.Run(setting, func(t *testing.T) {
			r := newReceiver(t)
			r.server.Start()
			_, log := export(t, "OTLP_ENDPOINT="+r.server.URL+" OTLP_"+setting)
			name, _, _ := strings.Cut(setting, "=")
			if len(r.requests) != 1 || !strings.Contains(log, "OTLP_"+name) || strings.Contains(log, "hunter2") {
				t.Errorf("got %d requests, and the log %q", len(r.requests), log)
			}
		})
	}
}
