package tracing

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"time"

	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// firstPause and longestPause limit the pauses between the attempts to send one batch. No attempt starts
	// after retryPeriod.
	firstPause, longestPause, retryPeriod = time.Second, 2 * time.Second, exportTimeout / 2
	// answerBytesMax limits a collector's answer, which has at most a message for the log.
	answerBytesMax = 64 << 10
)

// collectorClient sends spans with OTLP. It implements otlptrace.Client. OpenTelemetry's own clients, even the one
// for HTTP, would add all of grpc-go to every program.
//
// The package with OTLP's requests and responses imports grpc-go too. So a request is a TracesData, which has the same
// encoding, and responses are read field by field.
type collectorClient struct {
	connection

	url  string
	http *http.Client
	// prepare encodes a batch for the protocol.
	prepare func(*otlp.TracesData) (attempt, error)
	// stopped ends the upload in progress.
	stopped context.Context
	stop    context.CancelFunc
}

// An attempt sends a batch once. If another attempt may succeed, its error is a *temporaryError.
type attempt func(context.Context) error

type temporaryError struct {
	error

	// pause is the least pause that the collector has asked for.
	pause time.Duration
}

func newCollectorClient(endpoint *url.URL, grpc bool, conn connection) *collectorClient {
	transport := &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: sched.Dial, TLSClientConfig: conn.tls, Protocols: &http.Protocols{},
		TLSHandshakeTimeout: exportTimeout, IdleConnTimeout: 90 * time.Second,
		// Without pings, all batches would share a connection whose peer has vanished. gRPC servers accept one in five minutes.
		HTTP2: &http.HTTP2Config{SendPingTimeout: 6 * time.Minute},
	}
	transport.Protocols.SetHTTP1(!grpc)
	transport.Protocols.SetHTTP2(true)
	if grpc && endpoint.Scheme == "http" {
		transport.Protocols.SetUnencryptedHTTP2(true)
		transport.Proxy = nil // a proxy would expect HTTP/1
	}
	c := &collectorClient{connection: conn, url: endpoint.String(), http: &http.Client{Transport: transport}}
	c.stopped, c.stop = context.WithCancel(context.Background())
	c.prepare = c.overHTTP
	if grpc {
		c.prepare = c.overGRPC
	}
	return c
}

// Start implements otlptrace.Client. The first upload connects.
func (*collectorClient) Start(context.Context) error { return nil }

// Stop implements otlptrace.Client.
func (c *collectorClient) Stop(context.Context) error {
	c.stop()
	c.http.CloseIdleConnections()
	return nil
}

// UploadTraces implements otlptrace.Client.
func (c *collectorClient) UploadTraces(ctx context.Context, spans []*otlp.ResourceSpans) error {
	send, err := c.prepare(&otlp.TracesData{ResourceSpans: spans})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	release := context.AfterFunc(c.stopped, cancel)
	defer release()
	if c.timeout > 0 {
		ctx, cancel = context.WithTimeout(ctx, c.timeout)
		defer cancel()
	}
	err = retry(ctx, send)
	if c.stopped.Err() != nil {
		c.http.CloseIdleConnections() // this one was not idle during Stop
	}
	return err
}

func retry(ctx context.Context, send attempt) error {
	start := time.Now()
	for limit := firstPause; ; limit = longestPause {
		err := send(ctx)
		temporary, ok := errors.AsType[*temporaryError](err)
		if !ok {
			return err
		}
		pause := max(temporary.pause, limit/2+rand.N(limit/2)) // nodes must not return at the same moment
		if pause > retryPeriod-time.Since(start) {
			return err
		}
		if sched.Sleep(ctx, pause) != nil {
			return err
		}
	}
}

// rejection returns what an encoded ExportTraceServiceResponse objects to, or nil.
func rejection(response []byte) error {
	partialSuccess, _ := field(response, 1)
	_, spans := field(partialSuccess, 1)
	message, _ := field(partialSuccess, 2)
	return rejected(spans, string(message))
}

func rejected(spans uint64, message string) error {
	if spans == 0 && message == "" {
		return nil
	}
	return fmt.Errorf("the collector rejected %d spans: %s", spans, message)
}

// field returns the content or the number in a field of an encoded message. Both are zero if it has no such field.
func field(message []byte, want protowire.Number) (content []byte, number uint64) {
	for {
		found, kind, size := protowire.ConsumeField(message)
		if size < 0 {
			return content, number
		}
		_, _, tag := protowire.ConsumeTag(message)
		switch {
		case found == want && kind == protowire.BytesType:
			content, _ = protowire.ConsumeBytes(message[tag:])
		case found == want && kind == protowire.VarintType:
			number, _ = protowire.ConsumeVarint(message[tag:])
		}
		message = message[size:]
	}
}
