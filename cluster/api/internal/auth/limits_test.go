package auth

import (
	"cmp"
	"net/http"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
)

func user(name string) *access.Identity {
	return &access.Identity{Name: name, User: name, Roles: []string{access.RoleUser}}
}

func TestUserLimits(t *testing.T) {
	l := NewUserLimits(10, 1, Shares{})
	now := time.Now()
	l.now, l.usersMax = func() time.Time { return now }, 2
	for i := range 20 {
		if p := l.Admit(user("a")); p != nil {
			t.Fatalf("request %d: %s", i, p.Message)
		}
	}
	p := l.Admit(user("a"))
	if p == nil || p.Status != http.StatusTooManyRequests || p.RetryAfterMillis != 101 {
		t.Fatalf("above the burst: %+v", p)
	}
	now = now.Add(time.Duration(p.RetryAfterMillis) * time.Millisecond)
	if l.Admit(user("a")) != nil || l.Admit(user("a")) == nil {
		t.Error("the wait must admit exactly one request")
	}

	release, p := l.open(user("b"), 1)
	if _, again := l.open(user("b"), 1); p != nil || again == nil {
		t.Fatalf("the first stream: %+v; the second: %+v", p, again)
	}
	if l.Admit(user("c")) == nil || l.Admit(access.Everyone()) != nil {
		t.Error("a full table must reject new users, and no other clients")
	}

	// Only the idle user makes room.
	now = now.Add(time.Minute)
	if l.Admit(user("c")) != nil || l.Admit(user("d")) == nil {
		t.Errorf("the table has %v", l.users)
	}
	release()
	release()
	_, first := l.open(user("b"), 1)
	if _, second := l.open(user("b"), 1); first != nil || second == nil {
		t.Errorf("after a release, the first stream: %+v; the second: %+v", first, second)
	}
}

func TestRetryAfterCoversTheWholeRequest(t *testing.T) {
	l := NewUserLimits(10, 1, Shares{})
	now := time.Now()
	l.now = func() time.Time { return now }
	request := func() *httpio.Problem { return cmp.Or(l.Admit(user("a")), l.AdmitN(user("a"), 15)) }
	first := request()
	second := request()
	if first != nil || second == nil {
		t.Fatalf("the first request: %+v; the second: %+v", first, second)
	}
	now = now.Add(time.Duration(second.RetryAfterMillis) * time.Millisecond)
	if p := request(); p != nil {
		t.Errorf("after %d ms: %s", second.RetryAfterMillis, p.Message)
	}
}

func TestSharesOfUsers(t *testing.T) {
	l := NewUserLimits(10, 1, Shares{CallBytes: 100, UnreadBytes: 100})
	now := time.Now()
	l.now = func() time.Time { return now }
	if l.Take(user("a"), CallBytes, 500) != nil || l.Take(user("b"), CallBytes, 60) != nil ||
		l.Take(access.Everyone(), CallBytes, 500) != nil {
		t.Fatal("any amount must fit into an empty share")
	}
	now = now.Add(time.Minute)
	l.Admit(user("c")) // forgets the idle users
	if l.Take(user("b"), CallBytes, 41) == nil || l.Take(user("b"), CallBytes, 40) != nil {
		t.Errorf("b holds %v", l.users["b"])
	}
	l.Return(user("b"), CallBytes, 100)
	if l.Take(user("b"), UnreadBytes, 51) != nil || l.Admit(user("b")) == nil || l.Take(user("b"), UnreadBytes, 49) != nil {
		t.Error("half of the share of unread replies must stop requests, but not their replies")
	}
	l.Return(user("b"), UnreadBytes, 50)
	if p := l.Admit(user("b")); p != nil {
		t.Error(p.Message)
	}
}
