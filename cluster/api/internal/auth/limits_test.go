package auth

import (
	"net/http"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
)

func user(name string) *access.Identity {
	return &access.Identity{Name: name, User: name, Roles: []string{access.RoleUser}}
}

func TestUserLimits(t *testing.T) {
	l, now := NewUserLimits(10, 1), time.Now()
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

	release, p := l.open(user("b"))
	if _, again := l.open(user("b")); p != nil || again == nil {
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
	_, first := l.open(user("b"))
	if _, second := l.open(user("b")); first != nil || second == nil {
		t.Errorf("after a release, the first stream: %+v; the second: %+v", first, second)
	}
}
