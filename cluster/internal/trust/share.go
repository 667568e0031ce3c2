package trust

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/transport"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// shareInterval is how often a node looks for a change of its access file.
	shareInterval = time.Second
	// compareEvery is the number of these intervals after which a node compares its file with one other
	// node's file, in case a change was missed.
	compareEvery = 10
	// shareTimeout limits one request.
	shareTimeout = 5 * time.Second
	// catchUpTimeout is how long a starting node waits for the files of members that do not
	// answer, before it serves clients.
	catchUpTimeout = 2 * time.Second
	// accessFileMax limits the file of another node.
	accessFileMax = 16 << 20
	// noAccessFile is a file without a revision, which no node adopts.
	noAccessFile = "revision: 0\n"
)

// Nodes lists the other nodes. Each call returns a new list.
type Nodes interface {
	// Others are the members.
	Others() []*messages.Member
	// Removed are the former members that still run.
	Removed() []*messages.Member
	// Leaving reports whether this node is being removed, or is a former member.
	Leaving() bool
}

// A Share exchanges the access file with the other nodes, so that an edit on one counts on all.
type Share struct {
	policy *access.Policy
	nodes  Nodes
	http   *http.Client
	tls    *TLS
	logger *slog.Logger
	// marked is set once the marker of a leaving node was written. Only Run uses it.
	marked bool
	// running counts the exchanges in progress.
	running sync.WaitGroup

	mu sync.Mutex
	// sent maps a member's node ID to the digest of the file that the member has received. busy is the set of
	// members with an exchange in progress.
	sent map[string][sha256.Size]byte
	busy map[string]bool
	// rejected are the members that have rejected the last file that they received.
	rejected map[string]bool
}

// NewShare returns the share of a node with a Policy.
func NewShare(t *TLS, nodes Nodes, logger *slog.Logger) *Share {
	return &Share{
		policy: t.Policy, nodes: nodes, logger: logger, http: &http.Client{Transport: t.OneShotTransport(), Timeout: shareTimeout},
		tls: t, rejected: make(map[string]bool), sent: make(map[string][sha256.Size]byte), busy: make(map[string]bool),
	}
}

// CatchUp fetches the edits that the node missed while it was stopped, as far as members answer.
func (s *Share) CatchUp(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	s.offer(ctx, false)
	s.running.Wait()
}

// Run shares the file and ends the links of revoked nodes until the context ends.
func (s *Share) Run(ctx context.Context, links *transport.Transport) {
	defer s.running.Wait()
	next := time.NewTicker(shareInterval)
	defer next.Stop()
	for i := 1; ; i++ {
		select {
		case <-ctx.Done():
			return
		case <-next.C:
		}
		s.updateMarker()
		links.Disconnect(s.policy.Revoked)
		s.offer(ctx, i%compareEvery == 0)
	}
}

// offer starts an exchange with each member that lacks the current file. With compare, it also
// starts one with a random member that has it.
func (s *Share) offer(ctx context.Context, compare bool) {
	text, revision := s.policy.Shared()
	if revision == 0 {
		return
	}
	digest := sha256.Sum256(text)
	s.mu.Lock()
	defer s.mu.Unlock()
	others := s.nodes.Others()
	s.reportOutdated(others)
	removed := s.nodes.Removed()
	others = append(others, removed...)
	rand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	for _, m := range others {
		id := m.GetNodeId()
		if s.busy[id] || (s.sent[id] == digest && !compare) {
			continue
		}
		compare = compare && s.sent[id] != digest
		s.busy[id] = true
		share := s.Exchange
		if slices.Contains(removed, m) {
			share = s.push
		}
		s.running.Go(func() {
			sent, err := share(ctx, m)
			if err != nil && ctx.Err() == nil {
				s.logger.Debug("cannot share the access file", "with", m.GetName(), "error", err)
			}
			s.mu.Lock()
			defer s.mu.Unlock()
			delete(s.busy, id)
			if err == nil {
				delete(s.rejected, id)
			} else if errors.Is(err, errRejected) && !s.rejected[id] {
				s.rejected[id] = true
				s.logger.Warn("a member rejects the access file, and misses its edits and revocations; upgrade it",
					"member", m.GetName(), "error", err)
			}
			delete(s.sent, id)
			if err == nil {
				s.sent[id] = sha256.Sum256(sent)
			}
		})
	}
}

// reportOutdated updates [TLS.Outdated]. The caller holds the lock.
func (s *Share) reportOutdated(others []*messages.Member) {
	var names []string
	for _, m := range others {
		if s.rejected[m.GetNodeId()] {
			names = append(names, m.GetName())
		}
	}
	slices.Sort(names)
	s.tls.outdated.Store(&names)
}

// errRejected is the error of a member that cannot read the file.
var errRejected = errors.New("the file was rejected")

// Exchange merges a member's file into this node's, and sends it the result, which it returns.
// It reads first, because members of older releases replace their file instead of merging it.
func (s *Share) Exchange(ctx context.Context, m *messages.Member) (sent []byte, err error) {
	theirs, err := s.post(ctx, m, []byte(noAccessFile))
	if err != nil {
		return nil, err
	}
	if _, err := s.policy.Adopt(theirs); err != nil {
		return nil, err
	}
	sent, _ = s.policy.Shared()
	if !bytes.Equal(sent, theirs) {
		_, err = s.post(ctx, m, sent)
	}
	return sent, err
}

// push is Exchange for a removed node. It serves clients until it stops, so it needs revocations, but its edits no longer count.
func (s *Share) push(ctx context.Context, m *messages.Member) (sent []byte, err error) {
	sent, _ = s.policy.Shared()
	_, err = s.post(ctx, m, sent)
	return sent, err
}

// post sends a file to a member and returns the member's.
func (s *Share) post(ctx context.Context, to *messages.Member, text []byte) ([]byte, error) {
	client := nodehttp.Client{Do: s.http.Do, Secure: s.tls.Secure(), BytesMax: accessFileMax}
	r := nodehttp.Request{Method: http.MethodPost, Address: to.GetApiAddress(), Path: apitypes.AccessFilePath, Body: text}
	_, theirs, err := client.Read(ctx, r)
	if e, ok := errors.AsType[*nodehttp.Error](err); ok && e.StatusCode == http.StatusBadRequest {
		return nil, fmt.Errorf("%w: %.300s", errRejected, e.Error())
	}
	return theirs, err
}
