package cluster

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// shareInterval is how often a node looks for a change of its access file.
	shareInterval = time.Second
	// compareEvery is after how many of these intervals it compares the file with that of one
	// other node, in case that one has missed a change.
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

// accessShare exchanges the access file with the other nodes, so that an edit on one counts on
// all, and disconnects nodes that the file revokes.
type accessShare struct {
	n       *Node
	http    *http.Client
	stop    context.CancelFunc
	running sync.WaitGroup

	mu sync.Mutex
	// sent has the digest of the file that each member has received, by node ID. busy are the
	// members with an exchange in progress.
	sent map[string][sha256.Size]byte
	busy map[string]bool
}

// shareAccess starts to share the access file, if there is one. It returns when the node has the
// edits that it missed while it was stopped, as far as members answer.
func (n *Node) shareAccess() *accessShare {
	if n.access == nil {
		return nil
	}
	ctx, stop := context.WithCancel(context.Background())
	// A new connection for each request checks the member's certificate by the current rules.
	others := n.cfg.forward()
	others.DisableKeepAlives = true
	s := &accessShare{
		n: n, http: &http.Client{Transport: others, Timeout: shareTimeout}, stop: stop,
		sent: make(map[string][sha256.Size]byte), busy: make(map[string]bool),
	}
	first, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	s.offer(first, false)
	s.running.Wait()
	s.running.Go(func() { s.run(ctx) })
	return s
}

func (s *accessShare) close() {
	if s != nil {
		s.stop()
		s.running.Wait()
	}
}

func (s *accessShare) run(ctx context.Context) {
	next := time.NewTicker(shareInterval)
	defer next.Stop()
	for i := 1; ; i++ {
		select {
		case <-ctx.Done():
			return
		case <-next.C:
		}
		s.n.links.Disconnect(s.n.access.Revoked)
		s.offer(ctx, i%compareEvery == 0)
	}
}

// offer starts an exchange with each member that lacks the current file, and with compare with
// one more.
func (s *accessShare) offer(ctx context.Context, compare bool) {
	text, revision := s.n.access.Shared()
	if revision == 0 {
		return
	}
	digest := sha256.Sum256(text)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.others() {
		id := m.GetNodeId()
		if s.busy[id] || s.sent[id] == digest && !compare {
			continue
		}
		compare = compare && s.sent[id] != digest
		s.busy[id] = true
		s.running.Go(func() {
			sent, err := s.exchange(ctx, m)
			if err != nil && ctx.Err() == nil {
				s.n.logger.Debug("cannot share the access file", "with", m.GetName(), "error", err)
			}
			s.mu.Lock()
			defer s.mu.Unlock()
			delete(s.busy, id)
			if delete(s.sent, id); err == nil {
				s.sent[id] = sha256.Sum256(sent)
			}
		})
	}
}

// others returns the other members in random order.
func (s *accessShare) others() []*messages.Member {
	table := s.n.table()
	if len(table.GetMembers()) == 0 {
		table = s.n.before
	}
	others := slices.DeleteFunc(slices.Clone(table.GetMembers()), func(m *messages.Member) bool { return m.GetNodeId() == s.n.ID() })
	rand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	return others
}

// exchange merges a member's file into this node's, and sends it the result, which it returns.
// It reads first, because members of older releases replace their file instead of merging it.
func (s *accessShare) exchange(ctx context.Context, m *messages.Member) (sent []byte, err error) {
	theirs, err := s.post(ctx, m, []byte(noAccessFile))
	if err != nil {
		return nil, err
	}
	if _, err := s.n.access.Adopt(theirs); err != nil {
		return nil, err
	}
	if sent, _ = s.n.access.Shared(); !bytes.Equal(sent, theirs) {
		_, err = s.post(ctx, m, sent)
	}
	return sent, err
}

// post sends a file to a member and returns the member's.
func (s *accessShare) post(ctx context.Context, to *messages.Member, text []byte) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+to.GetApiAddress()+api.AccessFilePath, bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	response, err := s.http.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	theirs, err := io.ReadAll(io.LimitReader(response.Body, accessFileMax+1))
	switch {
	case err != nil:
		return nil, err
	case response.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("%s: %.200s", response.Status, theirs)
	case len(theirs) > accessFileMax:
		return nil, fmt.Errorf("its file has more than %d bytes", accessFileMax)
	}
	return theirs, nil
}
