package webhook

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/sender"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Worker is another process that runs tasks. docs/guides/workers.md describes its protocol, and the
// packages for TypeScript and Python that implement it.
type Worker struct {
	// URL receives a POST for each attempt.
	URL string
	// Secret signs the requests; see [ParseSecret].
	Secret string
	// Silence is how long the worker may send nothing before the attempt fails. The packages send a keepalive
	// every 10 s, unless a function blocks their process. Default 1 min.
	Silence time.Duration
	// Transport sends the requests, for example with a client certificate. The default uses the system's
	// certificate authorities and the proxy in HTTPS_PROXY or HTTP_PROXY.
	Transport http.RoundTripper
}

// Do is [actors.DoWith] for a task that a worker runs. To let the worker report its progress, add
// [actors.Reports].
//
//	webhook.Do(Embed, actors.TaskPolicy{MaxAttempts: 10}, webhook.Worker{URL: url, Secret: secret})
//
// Only the worker's function can make an error permanent. All other errors are retried, also an invalid URL or
// secret. So tests and commands run without these settings, and tasks continue after a mistake is fixed.
func Do[Req, Rep proto.Message](task actors.Task[Req, Rep], policy actors.TaskPolicy, w Worker) actors.Option {
	return actors.DoWith(task, policy, func(ctx context.Context, request Req) (Rep, error) {
		var none Rep
		result := none.ProtoReflect().Type().New().Interface()
		if err := w.run(ctx, request, result); err != nil {
			return none, err
		}
		return result.(Rep), nil
	})
}

// taskRequest is the body of an attempt's request.
type taskRequest struct {
	ID         string          `json:"id"`
	Kind       string          `json:"kind"`
	Key        string          `json:"key"`
	Task       string          `json:"task"`
	Label      string          `json:"label"`
	Attempt    int             `json:"attempt"`
	Request    json.RawMessage `json:"request"`
	LastReport json.RawMessage `json:"last_report,omitempty"`
}

// defaultTransport is shared by all workers. It closes idle connections before servers do, Node.js after 5 s:
// a request that met the close would fail its attempt.
var defaultTransport = sync.OnceValue(func() http.RoundTripper {
	return sender.NewTransport(sender.Timeouts{Connect: 10 * time.Second, Ping: 10 * time.Second, Idle: 2 * time.Second})
})

// run makes one attempt. Errors are stored and shown, so they have neither the URL's path nor a proxy's page.
func (w *Worker) run(ctx context.Context, request, result proto.Message) error {
	reportType, err := reportTypeOf(ctx)
	if err != nil {
		return err
	}
	endpoint, host, err := w.endpoint()
	if err != nil {
		return err
	}
	body, err := requestBody(ctx, request, reportType)
	if err != nil {
		return err
	}
	a := attempt.From(ctx)
	x := &exchange{
		endpoint: endpoint, id: actors.RunningTask(ctx).ID, reportType: reportType,
		silence: cmp.Or(max(w.Silence, 0), time.Minute), limited: a != nil && a.Limited,
	}
	if err := x.run(ctx, body, result); err != nil {
		return fmt.Errorf("worker %s: %w", host, err)
	}
	return nil
}

// reportTypeOf returns the type of the running task's reports, or nil if it has none.
func reportTypeOf(ctx context.Context) (protoreflect.MessageType, error) {
	a := attempt.From(ctx)
	if a == nil || a.ReportType == "" {
		return nil, nil
	}
	return protoregistry.GlobalTypes.FindMessageByName(a.ReportType)
}

// endpoint checks the worker's settings.
func (w *Worker) endpoint() (e sender.Endpoint, host string, err error) {
	e = sender.Endpoint{URL: strings.TrimSpace(w.URL), Transport: w.Transport}
	if e.Transport == nil {
		e.Transport = defaultTransport()
	}
	u, err := url.Parse(e.URL)
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" || u.User != nil {
		return e, "", errors.New("the worker's URL is missing or invalid; use one such as http://localhost:8080, without a password")
	}
	e.Signer, err = ParseSecret(w.Secret)
	if err != nil {
		return e, "", fmt.Errorf("the worker's secret is missing or invalid: %w", err)
	}
	return e, u.Host, nil
}

func requestBody(ctx context.Context, request proto.Message, reportType protoreflect.MessageType) (text []byte, err error) {
	task := actors.RunningTask(ctx)
	body := taskRequest{ID: task.ID, Kind: task.Actor.Kind, Key: task.Actor.Key, Task: task.Name, Label: task.Label, Attempt: task.Attempt}
	body.Request, err = protocol.JSON(request)
	if err != nil {
		return nil, fmt.Errorf("the task's request has no JSON form: %w", err)
	}
	if reportType != nil {
		body.LastReport, err = lastReport(ctx, reportType.New().Interface())
		if err != nil {
			return nil, err
		}
	}
	text, err = json.Marshal(body)
	if err != nil {
		return nil, err
	}
	return inScriptOrder(text)
}

// lastReport returns the JSON form of the task's last report, or nil.
func lastReport(ctx context.Context, report proto.Message) (json.RawMessage, error) {
	if found, err := actors.LastReport(ctx, report); err != nil || !found {
		return nil, err
	}
	return protocol.JSON(report)
}
