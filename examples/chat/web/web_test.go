package web_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/examples/chat/web"
)

func TestTicketsNameOnlyTheUsersActors(t *testing.T) {
	token, _ := access.NewToken()
	backend := web.Handler(token, nil)
	for _, test := range []struct {
		user, path, site string
		status           int
		want             string
	}{
		{"ann", "/tickets/inbox", "same-origin", 200, `"key":"ann"`},
		{"ann", "/tickets/conversation/7", "same-origin", 200, `"key":"ann/7"`},
		{"ann", "/tickets/conversation/bob%2F7", "same-origin", 400, ""},
		{"ann", "/tickets/inbox", "cross-site", 403, ""},
		{"ann/7", "/tickets/conversation/7", "same-origin", 401, ""},
		{"", "/tickets/inbox", "same-origin", 401, ""},
		{"", "/login?user=ann/7", "same-origin", 400, ""},
	} {
		r, w := httptest.NewRequest(http.MethodPost, test.path, nil), httptest.NewRecorder()
		r.AddCookie(&http.Cookie{Name: "chat-user", Value: test.user})
		r.Header.Set("Sec-Fetch-Site", test.site)
		backend.ServeHTTP(w, r)
		if w.Code != test.status || !strings.Contains(w.Body.String(), test.want) {
			t.Errorf("%+v: %d %s", test, w.Code, w.Body)
		}
	}
}
