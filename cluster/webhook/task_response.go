package webhook

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/sender"
)

const (
	// linesContentType is the media type of a worker's response.
	linesContentType = "application/x-ndjson"
	// lineBytesMax limits the memory of an attempt. The JSON form of a workflow's largest message usually fits.
	lineBytesMax = 4 << 20
	// endTimeout limits the wait for the end of a response after its last line, which makes the connection reusable.
	endTimeout = 100 * time.Millisecond
)

// taskLine is a line of a worker's response. One field is set.
type taskLine struct {
	Report json.RawMessage `json:"report"`
	Result json.RawMessage `json:"result"`
	Error  *struct {
		Message string `json:"message"`
		// Code makes the error a rejection.
		Code      errorCode `json:"code"`
		Permanent bool      `json:"permanent"`
	} `json:"error"`
}

// errorCode is a string, or the text of any other JSON value. A code such as 402 must not make its line malformed,
// which would retry a permanent error.
type errorCode string

// UnmarshalJSON implements json.Unmarshaler.
func (c *errorCode) UnmarshalJSON(text []byte) error {
	if json.Unmarshal(text, (*string)(c)) != nil {
		*c = errorCode(text)
	}
	return nil
}

// taskResponse reads the response to an attempt.
type taskResponse struct {
	*http.Response
	watch *silenceWatch
	// reportType is nil if the task has no reports.
	reportType protoreflect.MessageType
	// ended means that the last line has arrived.
	ended bool
}

// read passes on the reports, and decodes the result.
func (r *taskResponse) read(ctx context.Context, result proto.Message) error {
	if !strings.HasPrefix(strings.ToLower(r.Header.Get("Content-Type")), linesContentType) {
		if r.StatusCode == http.StatusTooManyRequests {
			return errors.New("status 429: too many requests")
		}
		return fmt.Errorf("the response has the status %d, and is not %s; check the URL and any proxy", r.StatusCode, linesContentType)
	}
	lines := bufio.NewScanner(r)
	lines.Buffer(make([]byte, 512), lineBytesMax)
	lines.Split(wholeLines)
	for lines.Scan() {
		if len(bytes.TrimSpace(lines.Bytes())) == 0 {
			continue
		}
		var line taskLine
		if err := json.Unmarshal(lines.Bytes(), &line); err != nil {
			return fmt.Errorf("a line of the response is malformed: %w", err)
		}
		if line.Report == nil || r.StatusCode != http.StatusOK {
			r.ended = true
			r.awaitEnd()
			return r.decodeLast(&line, result)
		}
		if err := r.report(ctx, line.Report); err != nil {
			return err
		}
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return fmt.Errorf("a line of the response exceeds %d MiB; store a large result elsewhere, and return its name", lineBytesMax>>20)
	}
	return fmt.Errorf("the response ended before the result: %w", cmp.Or(lines.Err(), io.ErrUnexpectedEOF))
}

// wholeLines is a bufio.SplitFunc that drops a last line without its line break: the worker was cut off.
func wholeLines(data []byte, _ bool) (advance int, line []byte, err error) {
	return bufio.ScanLines(data, false)
}

// Read reads the body. Only the time in here counts as the worker's silence, not the commit of a report.
func (r *taskResponse) Read(p []byte) (int, error) {
	r.watch.Reset(r.watch.limit)
	defer r.watch.Stop()
	return r.Body.Read(p)
}

func (r *taskResponse) awaitEnd() {
	timer := time.AfterFunc(endTimeout, func() { r.watch.cancel(nil) })
	defer timer.Stop()
	sender.Discard(r.Body)
}

func (r *taskResponse) report(ctx context.Context, text []byte) error {
	if r.reportType == nil {
		return errors.New("it sent a report, but the task has no type of reports; add actors.Reports to the behavior")
	}
	report := r.reportType.New().Interface()
	if err := decode("report", text, report); err != nil {
		return err
	}
	return actors.Report(ctx, report)
}

func (r *taskResponse) decodeLast(line *taskLine, result proto.Message) error {
	switch e := line.Error; {
	case e != nil && r.StatusCode != http.StatusOK:
		return fmt.Errorf("status %d: %s", r.StatusCode, e.Message)
	case r.StatusCode != http.StatusOK:
		return fmt.Errorf("status %d", r.StatusCode)
	case e != nil && e.Code != "":
		return actors.Reject(string(e.Code), "%s", e.Message)
	case e != nil && e.Permanent:
		return actors.Permanent(errors.New(e.Message))
	case e != nil:
		return errors.New(e.Message)
	case line.Result == nil:
		return errors.New("a line of the response has neither a report, a result nor an error")
	}
	return decode("result", line.Result, result)
}

// decode rejects unknown fields, which would be lost.
func decode(what string, text []byte, into proto.Message) error {
	if err := protojson.Unmarshal(text, into); err != nil {
		return fmt.Errorf("the %s is not a %s: %w", what, proto.MessageName(into), err)
	}
	return nil
}

// errSilent is in the cause of an attempt whose worker sent nothing for too long.
var errSilent = errors.New("it sent nothing")

// silenceWatch cancels an attempt when its timer expires.
type silenceWatch struct {
	*time.Timer
	limit  time.Duration
	cancel context.CancelCauseFunc
}

func newSilenceWatch(limit time.Duration, cancel context.CancelCauseFunc) *silenceWatch {
	timer := time.AfterFunc(limit, func() { cancel(fmt.Errorf("%w for %v (Worker.Silence)", errSilent, limit)) })
	return &silenceWatch{Timer: timer, limit: limit, cancel: cancel}
}
