package operator

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// Operator makes backups, restores them and recovers partitions, through the nodes' ports
// for clients. Its methods may be called from any goroutine.
type Operator struct {
	// Addrs are the host:port of some nodes; the operator learns the others from them. These nodes relay the requests for
	// members that the operator cannot reach, so one forwarded port or load balancer is enough.
	Addrs []string
	// TLS secures the connections. Default: no TLS.
	TLS *tls.Config
	// Transport, if set, replaces the operator's own connections. TLS then only selects https.
	Transport http.RoundTripper
	// Token is a bearer token for nodes with access rules. Default: none.
	Token string
	// Program is the version of the calling program, for the manifest of a backup.
	Program string
	// Say, if set, receives progress messages for the user.
	Say func(format string, args ...any)

	http   *http.Client
	routes *nodehttp.Routes
	// learned are addresses from the status of nodes. With them, a command can continue after the
	// node that it was given has failed.
	learned *addressList
}

type addressList struct {
	mu   sync.Mutex
	list []string
}

// New returns an operator; Close closes its connections.
func New(o Operator) *Operator {
	transport := o.Transport
	if transport == nil {
		transport = &http.Transport{DialContext: sched.Dial, TLSClientConfig: o.TLS, ForceAttemptHTTP2: true, MaxIdleConnsPerHost: 16}
	}
	o.http = access.Client(transport, o.Token)
	o.routes = &nodehttp.Routes{Entries: o.Addrs}
	o.learned = &addressList{}
	if o.Say == nil {
		o.Say = func(string, ...any) {}
	}
	return &o
}

// Close closes the connections.
func (o *Operator) Close() { o.http.CloseIdleConnections() }

// addresses returns the given addresses, then the learned ones.
func (o *Operator) addresses() []string {
	o.learned.mu.Lock()
	defer o.learned.mu.Unlock()
	return slices.Concat(o.Addrs, o.learned.list)
}

func (o *Operator) learn(members []apitypes.MemberStatus) {
	o.learned.mu.Lock()
	defer o.learned.mu.Unlock()
	for _, m := range members {
		address := nodehttp.AddressOf(&m)
		if address != "" && !slices.Contains(o.Addrs, m.APIAddress) && !slices.Contains(o.learned.list, address) {
			o.learned.list = append(o.learned.list, address)
		}
	}
}

const (
	// responseBytesMax limits the size of a node's response.
	responseBytesMax = 64 << 20
	// requestTimeout limits one request to a node.
	requestTimeout = 15 * time.Second
	// droppedPatience is how long the first reads of a command are retried while a load balancer drops them.
	droppedPatience = 5 * time.Second
)

// NodeError is an error that a node returned.
type NodeError struct {
	// Address is the host:port of the node.
	Address string
	Problem apitypes.Problem
	// dropped means that a proxy has answered instead.
	dropped bool
}

// Is reports whether a proxy has found no node, if the target asks for that.
func (e *NodeError) Is(target error) bool { return e.dropped && target == nodehttp.ErrDropped }

func (e *NodeError) Error() string {
	text := e.Problem.Message
	if r := e.Problem.Rejection; r != nil {
		text = r.Message
	}
	return fmt.Sprintf("node at %s: %s", e.Address, text)
}

// rejected reports whether a node has rejected a request or its client, so that a retry is pointless.
func rejected(err error) bool {
	e, ok := errors.AsType[*NodeError](err)
	return ok && (e.Problem.Rejection != nil || e.Problem.Code == apitypes.CodeUnauthenticated || e.Problem.Code == apitypes.CodeForbidden)
}

func (o *Operator) client() nodehttp.Client {
	return nodehttp.Client{Do: o.http.Do, Secure: o.TLS != nil, BytesMax: responseBytesMax, Routes: o.routes}
}

// nodeError converts an error response to a NodeError. It returns other errors unchanged.
func nodeError(method, path string, err error) error {
	e, ok := errors.AsType[*nodehttp.Error](err)
	if !ok {
		return err
	}
	problem := e.Problem
	if problem.Code == "" {
		problem.Message = fmt.Sprintf("unexpected answer %s to %s %s; is it a node of this version?", e.Status, method, path)
	}
	return &NodeError{Address: e.Address, Problem: problem, dropped: e.Is(nodehttp.ErrDropped)}
}

// open requests a stream from one node. The caller closes the stream.
func (o *Operator) open(ctx context.Context, address, path string) (io.ReadCloser, error) {
	response, err := o.client().Open(ctx, nodehttp.Request{Method: http.MethodGet, Address: address, Path: path})
	if err != nil {
		return nil, nodeError(http.MethodGet, path, err)
	}
	return response.Body, nil
}

// call sends a request to one node and decodes the response.
func (o *Operator) call(ctx context.Context, method, address, path string, request, response proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	r := nodehttp.Request{Method: method, Address: address, Path: path}
	if request != nil {
		body, err := proto.Marshal(request)
		if err != nil {
			return fmt.Errorf("encode %T: %w", request, err)
		}
		// Each feature level has a backup format of the same number.
		r.Header = map[string]string{"Content-Type": "application/proto", apitypes.LevelHeader: strconv.Itoa(backup.Format)}
		r.Body = body
	}
	_, data, err := o.client().Read(ctx, r)
	if err != nil {
		return nodeError(method, path, err)
	}
	if err := proto.Unmarshal(data, response); err != nil {
		return fmt.Errorf("%s: invalid response to %s: %w", nodehttp.HostPort(address), path, err)
	}
	return nil
}

// retryDropped repeats a read that has no retries of its own.
func retryDropped[T any](ctx context.Context, read func() (T, error)) (value T, err error) {
	err = nodehttp.RetryDropped(ctx, droppedPatience, func() (err error) {
		value, err = read()
		return err
	})
	return value, err
}

// copiesAt reads a node's ring table and replicas.
func (o *Operator) copiesAt(ctx context.Context, address string) (*messages.CopyReports, error) {
	read := func() (*messages.CopyReports, error) {
		r := &messages.CopyReports{}
		return r, o.call(ctx, http.MethodGet, address, apitypes.RecoverCopiesPath, nil, r)
	}
	if !slices.Contains(o.Addrs, address) {
		return read() // a recovery expects members to be down
	}
	return retryDropped(ctx, read)
}

// get reads a JSON document from one node.
func get[T any](ctx context.Context, o *Operator, address, path string) (*T, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	value := new(T)
	if err := o.client().Get(ctx, address, path, value); err != nil {
		return nil, nodeError(http.MethodGet, path, err)
	}
	return value, nil
}
