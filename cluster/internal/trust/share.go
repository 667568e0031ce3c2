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
	// shareTimeout limits one exchange.
	shareTimeout = 5 * time.Second
	// accessFileMax limits the file of another node.
	accessFileMax = 16 << 20
	// noAccessFile is a file without a revision, which no node adopts.
	noAccessFile = "revision: 0\n"
)

// A Share exchanges the access file with the other nodes, so that an edit on one counts on all, and knows which of them are behind.
// It is safe for concurrent use.
type Share struct {
	self    *messages.Member
	policy  *access.Policy
	members Members
	client  nodehttp.Client
	tls     *TLS
	logger  *slog.Logger
	// running counts the exchanges that Run and CatchUp have started.
	running sync.WaitGroup
	// wake makes Run start its exchanges now.
	wake chan struct{}
	// informed is closed once the node has no reason to think that its rules are older than the cluster's; see [Share.Await].
	informed chan struct{}
	inform   func()
	// localAddress and contacts are for LeaveContacts, and then for Run.
	localAddress string
	contacts     []string

	mu sync.Mutex
	// peers has the other nodes by their IDs.
	peers map[string]*peerRules
}

type digest = [sha256.Size]byte

// peerRules is what a node knows about the rules of another one.
type peerRules struct {
	// has is the digest of the last file that the peer has taken. Until confirmed is set, it is that of this node's file when it
	// first saw the peer, so a difference means an edit since then.
	has       digest
	confirmed bool
	// busy means that offer has an exchange in progress.
	busy bool
	// err is the result of the last exchange, and failingSince the time of the first failure in a row.
	err          error
	failingSince time.Time
	// reported means that the log has these failures.
	reported bool
}

// NewShare returns the share of a node with a Policy. isNew means that the node has never been a member.
func NewShare(t *TLS, self *messages.Member, members Members, isNew bool, logger *slog.Logger) *Share {
	s := &Share{
		self: self, policy: t.Policy, members: members, tls: t, logger: logger,
		client: nodehttp.Client{Do: t.OneShotTransport().RoundTrip, Secure: t.Secure(), BytesMax: accessFileMax},
		wake:   make(chan struct{}, 1), informed: make(chan struct{}), peers: make(map[string]*peerRules),
	}
	s.inform = sync.OnceFunc(func() { close(s.informed) })
	if !isNew {
		s.inform()
	}
	return s
}

// Run shares the file and ends the links of revoked nodes until the context ends.
func (s *Share) Run(ctx context.Context) {
	defer s.running.Wait()
	next := time.NewTicker(shareInterval)
	defer next.Stop()
	for ticks := 1; ; {
		compare := false
		select {
		case <-ctx.Done():
			return
		case <-s.wake:
		case <-next.C:
			compare = ticks%compareEvery == 0
			ticks++
		}
		s.tls.Tunnels.Links.Disconnect(s.policy.Revoked)
		s.offer(ctx, compare)
		s.Informed()
		s.logBehind()
		s.updateContacts()
	}
}

// offer starts an exchange with each node that lacks the current file. With compare, it also
// starts one with a random node that has it.
func (s *Share) offer(ctx context.Context, compare bool) {
	text, revision := s.policy.Shared()
	if revision == 0 {
		return
	}
	current := sha256.Sum256(text)
	others := otherNodes(s.members)
	rand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	s.mu.Lock()
	defer s.mu.Unlock()
	s.follow(others, current)
	for _, n := range others {
		p := s.peers[n.GetNodeId()]
		upToDate := p.confirmed && p.has == current && p.err == nil
		if p.busy || (upToDate && !compare) {
			continue
		}
		compare = compare && !upToDate
		p.busy = true
		s.running.Go(func() {
			_ = s.exchange(ctx, n) // the peer's record has the error
			s.mu.Lock()
			defer s.mu.Unlock()
			p.busy = false
		})
	}
}

// follow keeps a record for each of the other nodes, and for no other. The caller holds the lock.
func (s *Share) follow(others []otherNode, current digest) {
	for id := range s.peers {
		if !slices.ContainsFunc(others, func(n otherNode) bool { return n.GetNodeId() == id }) {
			delete(s.peers, id)
		}
	}
	for _, n := range others {
		if s.peers[n.GetNodeId()] == nil {
			s.peers[n.GetNodeId()] = &peerRules{has: current}
		}
	}
}

// Reasons why a node takes no rules, however often it is asked.
var (
	errRejected   = errors.New("it cannot read the access file")
	errKeepsOwn   = errors.New("it keeps its own rules, because it has no access file with a revision")
	errOtherToken = errors.New("it does not accept this node's credentials")
)

func isLasting(err error) bool {
	return errors.Is(err, errRejected) || errors.Is(err, errKeepsOwn) || errors.Is(err, errOtherToken)
}

// exchange gives a node the current rules, and records the result.
func (s *Share) exchange(ctx context.Context, n otherNode) error {
	ctx, cancel := context.WithTimeout(ctx, shareTimeout)
	defer cancel()
	sent, err := s.merge(ctx, n)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch p := s.peers[n.GetNodeId()]; {
	case p == nil:
	case err == nil:
		*p = peerRules{has: sha256.Sum256(sent), confirmed: true, busy: p.busy}
	case p.err == nil:
		p.err = err
		p.failingSince = time.Now()
	default:
		p.err = err
	}
	return err
}

// merge merges a node's file into this node's, and sends it the result, which it returns. It reads first, because members of older
// releases replace their file instead of merging it.
func (s *Share) merge(ctx context.Context, n otherNode) (sent []byte, err error) {
	theirs, err := s.post(ctx, n, []byte(noAccessFile))
	if err != nil {
		return nil, err
	}
	if len(theirs) == 0 {
		return nil, errKeepsOwn
	}
	// A removed node serves clients until it stops, so it needs revocations, but its edits no longer count.
	if !n.removed {
		if _, err := s.policy.Adopt(theirs); err != nil {
			return nil, err
		}
	}
	sent, _ = s.policy.Shared()
	if !bytes.Equal(sent, theirs) {
		_, err = s.post(ctx, n, sent)
	}
	return sent, err
}

// post sends a file to a node and returns the node's.
func (s *Share) post(ctx context.Context, to otherNode, text []byte) ([]byte, error) {
	r := nodehttp.Request{Method: http.MethodPost, Address: addressOfMember(to.Member), Path: apitypes.AccessFilePath, Body: text}
	_, theirs, err := s.client.Read(ctx, r)
	e, answered := errors.AsType[*nodehttp.Error](err)
	switch {
	case !answered:
	case e.StatusCode == http.StatusBadRequest:
		return nil, fmt.Errorf("%w: %.300s", errRejected, e.Error())
	case e.StatusCode == http.StatusUnauthorized:
		return nil, errOtherToken
	case e.Problem.Code == apitypes.CodeNotReady:
		return nil, errKeepsOwn
	}
	return theirs, err
}
