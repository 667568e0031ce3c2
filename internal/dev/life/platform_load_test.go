package life

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
)

// loadAccounts are enough accounts to reach every partition, and for transactions to conflict seldom.
const loadAccounts = 500

// loadSettings describe the callers of a platform.
type loadSettings struct {
	callers int
	// pause is the time between a caller's calls.
	pause time.Duration
	// reconnect opens a connection for each call, so that a load balancer chooses a node each time.
	reconnect bool
}

// A load is callers with plain HTTP clients. They never repeat a call, so they see each failure that a platform causes.
// Most calls are deposits; some are transactions, and some store a large value.
type load struct {
	platform *platform
	url      string
	ending   chan struct{}
	callers  sync.WaitGroup
	// acknowledged and failed count calls.
	acknowledged, failed atomic.Int64

	mu       sync.Mutex
	failures []error
}

// startLoad starts callers at the platform's current address.
func (p *platform) startLoad(s loadSettings) *load {
	l := &load{platform: p, url: "http://" + p.address, ending: make(chan struct{})}
	if p.adminTLS != nil {
		l.url = "https://" + p.address
	}
	for range s.callers {
		transport := &http.Transport{TLSClientConfig: p.adminTLS, DisableKeepAlives: s.reconnect}
		l.callers.Go(func() {
			defer transport.CloseIdleConnections()
			l.repeat(&http.Client{Transport: transport, Timeout: time.Minute}, s.pause)
		})
	}
	p.t.Cleanup(l.callers.Wait) // the end of the test's context ends them
	return l
}

func (l *load) repeat(client *http.Client, pause time.Duration) {
	for {
		delay := pause
		if err := l.write(client); err != nil {
			l.mu.Lock()
			l.failures = append(l.failures, fmt.Errorf("%s: %w", time.Now().Format(clockFormat), err))
			l.mu.Unlock()
			l.failed.Add(1)
			delay = max(pause, 200*time.Millisecond)
		} else {
			l.acknowledged.Add(1)
		}
		select {
		case <-l.ending:
			return
		case <-l.platform.ctx.Done():
			return
		case <-time.After(delay):
		}
	}
}

// write makes one call, and records it in the ledger.
func (l *load) write(client *http.Client) error {
	ledger := l.platform.ledger
	o := ledger.begin("call over HTTP")
	job := &pb.Job{Id: o.id, Amount: 1 + rand.Int64N(99)}
	account := rand.IntN(loadAccounts)
	target := actors.ActorID{Kind: app.Accounts, Key: fmt.Sprint("a", account)}
	method := app.Deposit.Name()
	switch draw := rand.IntN(100); {
	case draw < 2:
		target = actors.ActorID{Kind: app.Profiles, Key: o.id}
		method = app.Describe.Name()
		job.Text = "the text of " + o.id
		ledger.expect(o, &effect{place: place{target, job.Text}})
	case draw < 10:
		payee := actors.ActorID{Kind: app.Accounts, Key: fmt.Sprint("a", (account+1)%loadAccounts)}
		method = app.Pay.Name()
		job.Accounts = []string{payee.Key}
		ledger.expect(o, &effect{place: place{target, o.id + "/debit"}, amount: -job.Amount, transaction: o.id})
		ledger.expect(o, &effect{place: place{payee, o.id + "/credit0"}, amount: job.Amount, transaction: o.id})
	default:
		ledger.expect(o, &effect{place: place{target, o.id + "/deposit"}, amount: job.Amount})
	}
	if err := postJob(l.platform.ctx, client, l.url+"/v1/actors/"+target.String()+"/"+method, job); err != nil {
		return err
	}
	ledger.acknowledge(o)
	ledger.change(func() { o.ended = time.Now() })
	return nil
}

func postJob(ctx context.Context, client *http.Client, url string, job *pb.Job) error {
	body, _ := protojson.Marshal(job) // it has no invalid text
	// Go's client repeats some failed requests by itself, unless it can't read their bodies again.
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, io.NopCloser(bytes.NewReader(body)))
	if err != nil {
		return err
	}
	request.ContentLength = int64(len(body))
	request.Header.Set("Content-Type", "application/json")
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %.300s", url, response.Status, bytes.TrimSpace(text))
	}
	return err
}

// awaitWrites waits until n further calls are acknowledged.
func (l *load) awaitWrites(n int64) {
	l.platform.t.Helper()
	goal := l.acknowledged.Load() + n
	l.platform.await("acknowledged calls", func() error {
		if missing := goal - l.acknowledged.Load(); missing > 0 {
			return errors.Join(fmt.Errorf("%d are missing", missing), l.failuresSoFar())
		}
		return nil
	})
}

// stop waits for the calls in flight, and returns the failures of all calls.
func (l *load) stop() error {
	close(l.ending)
	l.callers.Wait()
	return l.failuresSoFar()
}

func (l *load) failuresSoFar() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return summarize(l.failures)
}

// checkAttachments checks the contents of the large values.
func checkAttachments(profiles table) error {
	var problems []error
	for key, value := range profiles.states() {
		note := &pb.Note{}
		if err := protojson.Unmarshal([]byte(value), note); err != nil {
			return err
		}
		if note.Text == "" || !bytes.Equal(note.Attachment, app.Attachment(note.Text)) {
			problems = append(problems, fmt.Errorf("the attachment of %s is wrong", key.actor))
		}
	}
	return summarize(problems)
}
