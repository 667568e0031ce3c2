package cluster

import (
	"bufio"
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/ticket"
	"github.com/ringmaster/ringmaster/examples/shop"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
	"github.com/ringmaster/ringmaster/internal/sched"
)

type diaryText = *wrapperspb.StringValue

var (
	diaryWrite = actors.NewCommand[diaryText, diaryText]("diary", "Write")
	diaryRead  = actors.NewQuery[diaryText, diaryText]("diary", "Read")
	diaryWho   = actors.NewQuery[diaryText, diaryText]("diary", "Who")
	diaryFail  = actors.NewQuery[diaryText, diaryText]("diary", "Fail")
	diaryLock  = actors.NewInternalCommand[diaryText, diaryText]("diary", "Lock")
)

// diary appends texts, and shows them in its replies, events and errors.
func diary() *actors.Behavior {
	return actors.Define("diary",
		actors.On(diaryWrite, func(tx *actors.Tx[diaryText], m diaryText) (diaryText, error) {
			tx.State.Value += tx.Caller().Name + ":" + m.GetValue() + " "
			tx.Emit(m)
			return tx.State, nil
		}),
		actors.On(diaryLock, func(_ *actors.Tx[diaryText], m diaryText) (diaryText, error) { return m, nil }),
		actors.Read(diaryRead, func(v actors.View[diaryText], _ diaryText) (diaryText, error) { return v.State, nil }),
		actors.Read(diaryWho, func(v actors.View[diaryText], _ diaryText) (diaryText, error) {
			return wrapperspb.String(fmt.Sprint(v.Caller())), nil
		}),
		actors.Read(diaryFail, func(v actors.View[diaryText], _ diaryText) (diaryText, error) {
			return nil, errors.New("cannot read " + v.State.GetValue())
		}),
	)
}

// site is a cluster on loopback with end users, and their OIDC issuer. Its tokens "admin" and
// "backend" have their names as secrets, and issue tickets.
type site struct {
	*Local
	t      *testing.T
	file   string
	issuer *httptest.Server
	signer jose.Signer
	http   *http.Client
}

// Members may do everything with their own actors, other users only call them.
const siteRules = `revision: 1
tokens:
  - {name: admin, hash: %q, ticket_key: %q, role: admin}
  - {name: backend, hash: %q, ticket_key: %q, role: caller, kinds: [diary]}
oidc:
  - issuer: %s
    audience: ringmaster
    claims: [org]
    grants:
      - value: members
        role: user
        kinds: [diary, cart, review]
        keys: ["{sub}", "{sub}/*"]
        methods: [Write, Read, Who, Fail, AddItem, GetCart, (delete), Start, Status, Timeline, Decide, Cancel, Retry,
          ExportJournal, PlanRunFork, StartRunFork, ReadProgress]
        read_state: true
      - {role: user, kinds: [diary, cart], keys: ["{sub}", "{sub}/*", shared]}
`

func startSite(t *testing.T, nodes int, change func(*Config)) *site {
	t.Helper()
	s := &site{t: t, file: filepath.Join(t.TempDir(), "access.yaml"), http: &http.Client{
		Transport:     &http.Transport{DialContext: sched.Dial, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	s.must(err)
	s.signer, err = jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: key}, nil)
	s.must(err)
	s.issuer = testnodes.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		url := "http://" + r.Host
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(map[string]any{ // both the discovery document and the key set
			"issuer": url, "jwks_uri": url, "id_token_signing_alg_values_supported": []string{"ES256"},
			"keys": []jose.JSONWebKey{{Key: key.Public()}},
		})
	}))
	t.Cleanup(s.issuer.Close)
	rules := fmt.Sprintf(siteRules, access.HashOf("admin"), access.TicketKeyOf("admin"),
		access.HashOf("backend"), access.TicketKeyOf("backend"), s.issuer.URL)
	s.must(os.WriteFile(s.file, []byte(rules), 0o600))
	cfg := testConfig(t)
	cfg.AccessFile = s.file
	cfg.Behaviors = []*actors.Behavior{
		shop.Cart(), shop.Product(), diary(), reviewBehavior(),
	}
	cfg.APILimits.UserRate = 1e6
	if change != nil {
		change(&cfg)
	}
	s.Local = startLocal(t, nodes, cfg)
	return s
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// login returns an OIDC token.
func (s *site) login(subject string, more map[string]any) string {
	s.t.Helper()
	claims := map[string]any{"iss": s.issuer.URL, "aud": "ringmaster", "sub": subject, "exp": time.Now().Add(time.Hour).Unix()}
	maps.Copy(claims, more)
	token, err := jwt.Signed(s.signer).Claims(claims).Serialize()
	s.must(err)
	return token
}

// ticket returns a ticket of the backend for all methods of a diary.
func (s *site) ticket(subject, key string, lifetime time.Duration) string {
	s.t.Helper()
	text, err := ticket.Issue("backend", ticket.Ticket{
		Actor:   actors.ActorID{Kind: "diary", Key: key},
		Methods: []string{"Write", "Read", "Who", "Fail"}, Subject: subject, Lifetime: lifetime,
	})
	s.must(err)
	return text
}

func (s *site) dial(token string) *client.Client {
	s.t.Helper()
	c, err := client.Dial(within(s.t, patience), s.Addrs(), client.WithToken(token))
	s.must(err)
	s.t.Cleanup(c.Close)
	return c
}

// reload puts an edit of the access file in force.
func (s *site) reload(err error) {
	s.t.Helper()
	s.must(err)
	for _, n := range s.Nodes() {
		_, err := n.ReloadAccess()
		s.must(err)
	}
}

// siteRequest is an HTTP request. line is its method and path, which is sent as it is.
type siteRequest struct {
	line, body string
	// headers are pairs of names and values.
	headers []string
	node    int
}

func httpRequest(line, body string, headers ...string) siteRequest {
	return siteRequest{line: line, body: body, headers: headers}
}

// rpcRequest is a unary request of Connect.
func rpcRequest(path, body string, headers ...string) siteRequest {
	return httpRequest("POST "+path, body, append(headers, "Content-Type", "application/json")...)
}

// streamRequest is a request of Connect for a stream.
func streamRequest(path, body string) siteRequest {
	return httpRequest("POST "+path, string([]byte{0, 0, 0, 0, byte(len(body))})+body, "Content-Type", "application/connect+json")
}

// siteResponse is a response whose body may not have ended.
type siteResponse struct {
	*http.Response
	in *bufio.Reader
}

func (s *site) open(token string, r siteRequest) *siteResponse {
	s.t.Helper()
	method, path, _ := strings.Cut(r.line, " ")
	request, err := http.NewRequestWithContext(within(s.t, patience), method, "http://"+s.Addrs()[r.node]+path, strings.NewReader(r.body))
	s.must(err)
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	for i := 0; i < len(r.headers); i += 2 {
		request.Header.Set(r.headers[i], r.headers[i+1])
	}
	response, err := s.http.Do(request)
	s.must(err)
	s.t.Cleanup(func() { response.Body.Close() })
	return &siteResponse{response, bufio.NewReader(response.Body)}
}

// next returns the next message of a stream, or the whole body of another response.
func (r *siteResponse) next() string {
	switch kind := r.Header.Get("Content-Type"); {
	case strings.HasPrefix(kind, "text/event-stream"):
		for event := ""; ; {
			line, err := r.in.ReadString('\n')
			// The first event may only set the time to reconnect.
			event += line
			if (line == "\n" && strings.Count(event, "\n") > 2) || err != nil {
				return event
			}
		}
	case strings.HasPrefix(kind, "application/connect+"):
		var head [5]byte
		_, _ = io.ReadFull(r.in, head[:])
		message, _ := io.ReadAll(io.LimitReader(r.in, int64(head[3])<<8|int64(head[4])))
		return string(message)
	}
	return r.rest()
}

// rest waits for the end of the response.
func (r *siteResponse) rest() string {
	text, err := io.ReadAll(r.in)
	return fmt.Sprint(string(text), cmp.Or[any](err, ""))
}

// do returns the status, and the headers and the first message as text. The error at the start of a
// stream counts as its status.
func (s *site) do(token string, r siteRequest) (status int, text string) {
	s.t.Helper()
	response := s.open(token, r)
	defer response.Body.Close()
	status = response.StatusCode
	text = response.next()
	for code, failed := range map[string]int{"permission_denied": 403, "unauthenticated": 401, "resource_exhausted": 429, "": 500} {
		if strings.Contains(text, `{"error":{"code":"`+code) && (code != "" || status == http.StatusOK) {
			status = failed
		}
	}
	return status, fmt.Sprintln(response.Header) + text
}

// expect checks the status of a request and a part of its response.
func (s *site) expect(token string, r siteRequest, status int, part string) {
	s.t.Helper()
	if got, text := s.do(token, r); got != status || !strings.Contains(text, part) {
		s.t.Errorf("%s %q: got %d %s\nwant %d and %q", r.line, r.body, got, text, status, part)
	}
}
