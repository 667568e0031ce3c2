package s3

import (
	"bytes"
	"context"
	"encoding/pem"
	"errors"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/s3test"
)

func openBucket(t *testing.T, name string, stall time.Duration) *Bucket {
	t.Helper()
	b, err := open(name, stall)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Close)
	return b
}

func randomBytes(n int) []byte {
	content := make([]byte, n)
	rand.NewChaCha8([32]byte{}).Read(content)
	return content
}

func find(t *testing.T, b *Bucket, key string) Object {
	t.Helper()
	objects, _, err := b.List(t.Context(), key)
	if err != nil || len(objects) != 1 {
		t.Fatalf("list %s: %v, %v", key, objects, err)
	}
	return objects[0]
}

func wantError(t *testing.T, err error, cause Cause, text string) {
	t.Helper()
	if e, ok := errors.AsType[*Error](err); !ok || e.Cause != cause || !strings.Contains(e.Error(), text) {
		t.Errorf("got %#v, want cause %d with %q", err, cause, text)
	}
}

// The first response to each kind of request is lost after the store has carried the request out.
func TestUploadSurvivesLostResponses(t *testing.T) {
	s := s3test.Start(t)
	b := openBucket(t, s3test.Bucket, stallMax)
	var lostPart, lostCompletion atomic.Bool
	s.SetFault(func(w http.ResponseWriter, r *http.Request) bool {
		lost := map[string]*atomic.Bool{http.MethodPut: &lostPart, http.MethodPost: &lostCompletion}[r.Method]
		if !r.URL.Query().Has("uploadId") || lost.Swap(true) {
			return false
		}
		s.Store.ServeHTTP(httptest.NewRecorder(), r)
		return s3test.Down(w, r)
	})
	content := randomBytes(PartBytes + 1000)
	u := b.Upload(t.Context(), "large")
	if _, err := u.Write(content); err != nil {
		t.Fatal(err)
	}
	if len(s.Keys()) != 0 || len(s.Uploads()) != 1 || cap(u.buffer) > PartBytes*9/8 {
		t.Errorf("before Complete: objects %v, uploads %v, a buffer of %d bytes", s.Keys(), s.Uploads(), cap(u.buffer))
	}
	if err := u.Complete(); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(s.Get("large"), content) || len(s.Uploads()) != 0 || !lostPart.Load() || !lostCompletion.Load() {
		t.Errorf("the object differs, or uploads remain: %v", s.Uploads())
	}
}

// cutAfter returns a fault that sends only the beginning of each object, and then calls end.
func cutAfter(s *s3test.Server, n int, end s3test.Fault) s3test.Fault {
	return func(w http.ResponseWriter, r *http.Request) bool {
		whole := httptest.NewRecorder()
		s.Store.ServeHTTP(whole, r)
		maps.Copy(w.Header(), whole.Header())
		w.WriteHeader(whole.Code)
		w.Write(whole.Body.Next(n))
		http.NewResponseController(w).Flush()
		return whole.Body.Len() == 0 || end(w, r)
	}
}

func TestDownloadContinuesOnlyInTheSameObject(t *testing.T) {
	s := s3test.Start(t)
	b := openBucket(t, s3test.Bucket, stallMax)
	content := randomBytes(2500)
	s.Put("o", content)
	o := find(t, b, "o")
	s.SetFault(cutAfter(s, 1000, s3test.Down))
	if got, err := io.ReadAll(b.Read(t.Context(), o, 100, 2300)); err != nil || !bytes.Equal(got, content[100:2400]) {
		t.Errorf("read %d bytes: %v", len(got), err)
	}
	in := b.Read(t.Context(), o, 0, o.Size)
	defer in.Close()
	if _, err := in.Read(make([]byte, 10)); err != nil {
		t.Fatal(err)
	}
	s.Put("o", make([]byte, len(content)))
	_, err := io.ReadAll(in)
	wantError(t, err, Gone, "s3://backups/o: it was deleted or replaced")
}

func TestHangingStoreFails(t *testing.T) {
	s := s3test.Start(t)
	s.Put("o", randomBytes(2000))
	o := find(t, openBucket(t, s3test.Bucket, stallMax), "o")
	t.Setenv("AWS_MAX_ATTEMPTS", "")
	b := openBucket(t, s3test.Bucket, 20*time.Millisecond)
	b.answered.Store(true) // only time limits the attempts
	s.SetFault(s3test.Hang)
	_, _, err := b.List(t.Context(), "")
	wantError(t, err, Unreachable, "no response for 20ms")
	wantError(t, b.Put(t.Context(), "p", []byte("x")), Unreachable, "no response for 20ms")
	s.SetFault(cutAfter(s, 0, s3test.Hang))
	_, err = io.ReadAll(b.Read(t.Context(), o, 0, o.Size))
	wantError(t, err, Unreachable, "no response for 20ms")

	ctx, cancel := context.WithCancel(t.Context())
	s.SetFault(func(w http.ResponseWriter, r *http.Request) bool { cancel(); return s3test.Hang(w, r) })
	if _, _, err := openBucket(t, s3test.Bucket, stallMax).List(ctx, ""); !errors.Is(err, context.Canceled) {
		t.Errorf("a canceled list: %v", err)
	}
}

func TestErrorsNameTheCause(t *testing.T) {
	s := s3test.Start(t)
	t.Setenv("AWS_MAX_ATTEMPTS", "1")
	_, _, err := openBucket(t, "other", stallMax).List(t.Context(), "")
	wantError(t, err, Misconfigured, `has no bucket "other"`)
	b := openBucket(t, s3test.Bucket, stallMax)
	for _, test := range []struct {
		fault s3test.Fault
		cause Cause
		text  string
	}{
		{s3test.Reject(403, "InvalidAccessKeyId"), Denied, "does not know the access key from AWS_ACCESS_KEY_ID"},
		{s3test.Reject(403, "SignatureDoesNotMatch"), Denied, "rejects the secret key"},
		{s3test.Reject(403, "RequestTimeTooSkewed"), Denied, "clock"},
		{s3test.Reject(403, "AccessDenied"), Denied, "denies it"},
		{s3test.Reject(400, "AuthorizationHeaderMalformed"), Misconfigured, "AWS_REGION"},
		{s3test.Reject(507, "Full\u009b2J"), Rejected, "Full 2J"},
		{s3test.Reject(503, "SlowDown"), Unreachable, "is unavailable"},
		{s3test.Down, Unreachable, "cannot write s3://backups/o: the store at " + s.URL + " is unreachable"},
	} {
		s.SetFault(test.fault)
		wantError(t, b.Put(t.Context(), "o", []byte("x")), test.cause, test.text)
	}
}

func TestOwnCertificateAuthority(t *testing.T) {
	server := httptest.NewTLSServer(s3test.New(t).Store)
	defer server.Close()
	s3test.Setenv(t, s3test.Env(server.URL))
	wantError(t, openBucket(t, s3test.Bucket, stallMax).Put(t.Context(), "o", nil), Misconfigured, "AWS_CA_BUNDLE")
	t.Setenv("AWS_CA_BUNDLE", writeFile(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))))
	if err := openBucket(t, s3test.Bucket, stallMax).Put(t.Context(), "o", nil); err != nil {
		t.Error(err)
	}
}

func writeFile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// The test only reads settings: it asks no source for credentials, and sends no request.
func TestOrderOfCredentials(t *testing.T) {
	s3test.Setenv(t, s3test.Env("http://127.0.0.1:1"))
	s3test.Setenv(t, []string{
		"AWS_WEB_IDENTITY_TOKEN_FILE=token", "AWS_PROFILE=ops",
		"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI=/role", "AWS_CONTAINER_CREDENTIALS_FULL_URI=",
		"AWS_SHARED_CREDENTIALS_FILE=" + writeFile(t, "[ops]\naws_access_key_id = a\naws_secret_access_key = b\n"),
	})
	for _, step := range []struct {
		change  string
		want    source
		problem string
	}{
		{"AWS_EC2_METADATA_DISABLED=", fromVariables, ""},
		{"AWS_ACCESS_KEY_ID=", "", "only one of"},
		{"AWS_SECRET_ACCESS_KEY=", fromWebIdentity, ""},
		{"AWS_WEB_IDENTITY_TOKEN_FILE=", fromProfile, ""},
		{"AWS_PROFILE=typo", "", "no such profile"},
		{"AWS_PROFILE=", fromContainer, ""},
		{"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI=", fromInstance, ""},
		{"AWS_EC2_METADATA_DISABLED=TRUE", "", "no credentials"},
	} {
		s3test.Setenv(t, []string{step.change})
		got, err := chooseSource(readProfile())
		if got != step.want || (err == nil) != (step.problem == "") || (err != nil && !strings.Contains(err.Error(), step.problem)) {
			t.Errorf("after %s: %q, %v", step.change, got, err)
		}
	}
}

func TestProfileHasEndpointAndKeys(t *testing.T) {
	s := s3test.Start(t)
	s3test.Setenv(t, []string{
		"AWS_ENDPOINT_URL=", "AWS_ENDPOINT_URL_S3=", "AWS_REGION=", "AWS_DEFAULT_REGION=", "AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=",
		"AWS_WEB_IDENTITY_TOKEN_FILE=", "AWS_PROFILE=ops",
		"AWS_CONFIG_FILE=" + writeFile(t, "[profile ops]\nregion = north\nendpoint_url = "+s.URL+"\n"),
		"AWS_SHARED_CREDENTIALS_FILE=" +
			writeFile(t, "[ops]\naws_access_key_id = ops-key\naws_secret_access_key = b\naws_session_token = c\n"),
	})
	b := openBucket(t, s3test.Bucket, stallMax)
	if b.settings.endpoint.String() != s.URL || b.settings.source != fromProfile {
		t.Fatalf("settings %+v", b.settings)
	}
	s.SetFault(func(_ http.ResponseWriter, r *http.Request) bool {
		if a := r.Header.Get("Authorization"); !strings.Contains(a, "=ops-key/") ||
			!strings.Contains(a, "/north/") || r.Header.Get("X-Amz-Security-Token") != "c" {
			t.Errorf("headers %v", r.Header)
		}
		return false
	})
	if err := b.Put(t.Context(), "o", nil); err != nil {
		t.Error(err)
	}
}

func TestInvalidEndpoints(t *testing.T) {
	for _, endpoint := range []string{"127.0.0.1:1", "http://127.0.0.1:1/backups", "http://me:hunter2@127.0.0.1:1"} {
		s3test.Setenv(t, s3test.Env(endpoint))
		_, err := Open(s3test.Bucket)
		wantError(t, err, Misconfigured, "invalid AWS_ENDPOINT_URL")
		if err != nil && strings.Contains(err.Error(), "hunter2") {
			t.Errorf("the error has the password: %v", err)
		}
	}
}
