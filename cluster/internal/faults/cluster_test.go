package faults

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

func TestMemberThatRefusesDiffersFromOneThatIsDown(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.Header.Get("Authorization") {
		case "Bearer admin":
			_, _ = io.WriteString(w, "{}")
		case "Bearer crash":
			panic(http.ErrAbortHandler)
		default:
			w.WriteHeader(http.StatusForbidden)
			_, _ = io.WriteString(w, `{"code": "forbidden", "message": "only admins inject faults"}`)
		}
	}))
	defer node.Close()
	c := &Cluster{Others: node.Client().Transport}
	member := &messages.Member{Name: "n2", ApiAddress: node.Listener.Addr().String()}
	if _, err := c.faultsOf(t.Context(), member, "Bearer admin"); err != nil {
		t.Errorf("with the client's token: %v", err)
	}
	for _, want := range []struct {
		authorization string
		code          messages.Code
		text          string
	}{
		{"", messages.Code_CODE_CONFLICT, "n2: only admins inject faults"},
		{"Bearer crash", messages.Code_CODE_UNAVAILABLE, "n2 does not answer"},
	} {
		_, err := c.faultsOf(t.Context(), member, want.authorization)
		if e, ok := errors.AsType[*actors.Error](err); !ok || e.Code != want.code || !strings.HasPrefix(e.Message, want.text) {
			t.Errorf("authorization %q: got %v, want %v with %q", want.authorization, err, want.code, want.text)
		}
	}
}
