package tracing

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

const protobufType, jsonType = "application/x-protobuf", "application/json"

// overHTTP prepares a batch for OTLP/HTTP.
func (c *collectorClient) overHTTP(batch *otlp.TracesData) (attempt, error) {
	header := c.headers.Clone()
	marshal := proto.Marshal
	header.Set("Content-Type", protobufType)
	if c.json {
		header.Set("Content-Type", jsonType)
		hexIDs(batch)
		marshal = protojson.MarshalOptions{UseEnumNumbers: true}.Marshal
	}
	body, err := marshal(batch)
	if err == nil && c.gzip {
		header.Set("Content-Encoding", "gzip")
		body, err = compress(body)
	}
	return func(ctx context.Context) error { return c.post(ctx, header, body) }, err
}

// hexIDs changes a batch so that protojson writes its IDs in hex, as OTLP requires. protojson writes bytes in base64,
// so each ID becomes the bytes whose base64 is its hex. IDs have 16 or 32 digits, which need no padding.
func hexIDs(batch *otlp.TracesData) {
	change := func(ids ...*[]byte) {
		for _, id := range ids {
			*id, _ = base64.StdEncoding.DecodeString(hex.EncodeToString(*id))
		}
	}
	for _, resource := range batch.GetResourceSpans() {
		for _, scope := range resource.GetScopeSpans() {
			for _, s := range scope.GetSpans() {
				change(&s.TraceId, &s.SpanId, &s.ParentSpanId)
				for _, link := range s.GetLinks() {
					change(&link.TraceId, &link.SpanId)
				}
			}
		}
	}
}

func compress(body []byte) ([]byte, error) {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err := w.Write(body)
	err = errors.Join(err, w.Close())
	return out.Bytes(), err
}

func (c *collectorClient) post(ctx context.Context, header http.Header, body []byte) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header = header
	response, err := c.http.Do(request)
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
		return err
	} else if err != nil {
		return &temporaryError{error: err}
	}
	defer func() { _ = response.Body.Close() }()
	answer, _ := io.ReadAll(io.LimitReader(response.Body, answerBytesMax)) // the status decides, even if the rest is cut off
	if response.StatusCode/100 == 2 {
		return rejectionIn(response.Header.Get("Content-Type"), answer)
	}
	err = fmt.Errorf("the collector answered %s: %.200q", response.Status, bytes.TrimSpace(answer))
	switch response.StatusCode {
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return &temporaryError{err, retryAfter(response.Header.Get("Retry-After"))}
	}
	return err
}

// rejectionIn returns what the answer to an accepted request objects to, or nil.
func rejectionIn(contentType string, answer []byte) error {
	if strings.HasPrefix(contentType, protobufType) {
		return rejection(answer)
	}
	var response struct {
		PartialSuccess struct {
			RejectedSpans json.Number `json:"rejectedSpans"`
			ErrorMessage  string      `json:"errorMessage"`
		} `json:"partialSuccess"`
	}
	_ = json.Unmarshal(answer, &response) // any other answer objects to nothing
	spans, _ := strconv.ParseUint(response.PartialSuccess.RejectedSpans.String(), 10, 64)
	return rejected(spans, response.PartialSuccess.ErrorMessage)
}

// retryAfter reads the header Retry-After, which has seconds or a date.
func retryAfter(value string) time.Duration {
	if date, err := http.ParseTime(value); err == nil {
		return time.Until(date)
	}
	seconds, _ := strconv.ParseUint(value, 10, 32)
	return time.Duration(seconds) * time.Second
}
