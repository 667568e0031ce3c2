package cluster

import (
	"context"
	"errors"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/member"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
)

// joinWith joins a lounge with the Go client.
func (s *site) joinWith(token, key, request string) (*member.Member, error) {
	cfg := member.Config{Nodes: s.Addrs(), Token: func(context.Context) (string, error) { return token, nil }}
	m, err := member.Join(within(s.t, 3*patience), cfg, loungeEnter, key, wrapperspb.String(request))
	if err == nil {
		s.t.Cleanup(func() { m.Leave(s.t.Context()) })
	}
	return m, err
}

// awaitWave repeats a broadcast, which a reconnection may lose, until it arrives.
func (s *site) awaitWave(from, to *member.Member) member.Heard[diaryText] {
	waves := member.Listen(within(s.t, 3*patience), to, loungeWave)
	for again := time.Tick(50 * time.Millisecond); ; {
		err := member.Send(from, loungeWave, wrapperspb.String("hi"))
		select {
		case wave, open := <-waves:
			if !open {
				s.t.Fatalf("no wave has arrived; the sender has %v, and the listener %v", err, to.Err())
			}
			return wave
		case <-again:
		}
	}
}

func TestGoMemberOutlastsItsNode(t *testing.T) {
	inVirtualTime(t, testGoMemberOutlastsItsNode)
}

func testGoMemberOutlastsItsNode(t *testing.T) {
	s := startLounges(t, 1, time.Hour, nil)
	annsTicket := s.issue("admin", guestTicket("ann"))
	for _, c := range []struct {
		token, key, request string
		want                actors.Code
	}{
		{annsTicket, "eu/1", "rude", actors.CodeRejected},
		{annsTicket, "eu/1", strings.Repeat("x", 5000), actors.CodeInvalid},
		{annsTicket, "us/1", "", actors.CodeForbidden},
		{"wrong", "eu/1", "", actors.CodeUnauthenticated},
	} {
		if _, err := s.joinWith(c.token, c.key, c.request); actors.CodeOf(err) != c.want {
			t.Errorf("got %v, want %v", err, c.want)
		}
	}
	ann, err := s.joinWith(annsTicket, "eu/1", "")
	s.must(err)
	ben, err := s.joinWith(s.issue("admin", guestTicket("ben")), "eu/1", "")
	s.must(err)

	err = ann.WhileConnected(within(t, 3*patience), func(ctx context.Context) error {
		s.must(s.Kill("n1"))
		<-ctx.Done()
		return ctx.Err()
	})
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("the work has ended with %v", err)
	}
	s.must(s.Restart(within(t, 3*patience), "n1"))
	if wave := s.awaitWave(ann, ben); wave.Member != ann.ID() || wave.Caller != "ann" || wave.Message.GetValue() != "hi" {
		t.Errorf("ben has heard %v", wave)
	}

	s.must(ann.Leave(within(t, 3*patience)))
	s.awaitLog("+ann +ben -ann:CLOSED ")
	_, err = loungeDo.Call(within(t, 3*patience), s.dial("admin"), "eu/1", wrapperspb.String("dismiss "+ben.ID()))
	s.must(err)
	<-member.Listen(within(t, 3*patience), ben, loungeNotice)
	if !errors.Is(ann.Err(), member.ErrLeft) || !errors.Is(ben.Err(), member.ErrNotMember) {
		t.Errorf("ann has ended with %v, and ben with %v", ann.Err(), ben.Err())
	}
}

func TestGoMemberBehindProxyWithPath(t *testing.T) {
	t.Parallel()
	s := startLounges(t, 1, time.Hour, nil)
	proxy := testnodes.NewServer(http.StripPrefix("/rm", httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.Addrs()[0]})))
	defer proxy.Close()
	cfg := member.Config{Nodes: []string{proxy.URL + "/rm/"}, Token: func(context.Context) (string, error) { return "admin", nil }}
	m, err := member.Join(within(t, 3*patience), cfg, loungeEnter, "eu/1", wrapperspb.String(""))
	s.must(err)
	s.must(m.Leave(within(t, 3*patience)))
	s.awaitLog("+admin -admin:CLOSED ")
}
