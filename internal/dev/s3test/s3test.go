// Package s3test runs an S3-compatible store in a test's process, on a loopback port, and injects
// faults into it. The store does not check signatures.
package s3test

import (
	"bytes"
	"context"
	"encoding/xml"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// Bucket is the only bucket of the store.
	Bucket = "backups"
	// Recipient is a public key for tests.
	Recipient = "age1cqfq5xkhfyrvtacu0a8qnjhsvc4kygtmtjm4x9mur59dry2swpdqdurh48"
	// Identity is the secret key of Recipient.
	Identity = "AGE-SECRET-KEY-130YCKWR7YESE29PHLRXLRJQAJ5MXMWM0FFKGNP75288597598FUQHU4F2P"
)

// Fault sees each request before the store does. It reports whether it has handled the request.
type Fault func(w http.ResponseWriter, r *http.Request) (handled bool)

// Down is a Fault that breaks every connection.
func Down(http.ResponseWriter, *http.Request) bool { panic(http.ErrAbortHandler) }

// Hang is a Fault that never answers.
func Hang(w http.ResponseWriter, r *http.Request) bool {
	_, _ = io.Copy(io.Discard, r.Body) // the server notices a closed connection only after the body
	<-r.Context().Done()
	return Down(w, r)
}

// Reject returns a Fault that answers every request with an error of S3.
func Reject(status int, code string) Fault {
	return func(w http.ResponseWriter, _ *http.Request) bool {
		w.WriteHeader(status)
		fmt.Fprintf(w, "<Error><Code>%s</Code><Message>injected</Message></Error>", code)
		return true
	}
}

// Server is a running store. Its methods are safe for concurrent use.
type Server struct {
	// URL is the endpoint.
	URL string
	// Store serves requests without faults.
	Store http.Handler

	t       testing.TB
	backend *s3mem.Backend
	fault   atomic.Pointer[Fault]
}

// New starts a store that stops at the end of the test.
func New(t testing.TB) *Server {
	s := &Server{t: t, backend: s3mem.New()}
	if err := s.backend.CreateBucket(Bucket); err != nil {
		t.Fatal(err)
	}
	s.Store = gofakes3.New(s.backend, gofakes3.WithoutVersioning()).Server()
	listener, err := sched.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if f := s.fault.Load(); f == nil || *f == nil || !(*f)(w, r) {
			s.Store.ServeHTTP(w, r)
		}
	})
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler}}
	server.Config.BaseContext = func(net.Listener) context.Context { return ctx }
	server.Start()
	t.Cleanup(func() {
		cancel()
		server.Close()
	})
	s.URL = server.URL
	return s
}

// Start starts a store and points this process's variables at it, so the test cannot be parallel.
func Start(t testing.TB) *Server {
	s := New(t)
	Setenv(t, s.Env())
	return s
}

// Setenv sets variables, each given as NAME=VALUE, until the end of the test.
func Setenv(t testing.TB, env []string) {
	for _, variable := range env {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
}

// Env returns the variables that point a process at the store.
func (s *Server) Env() []string { return Env(s.URL) }

// Env returns the variables that point a process at an endpoint, and override those of the
// developer's own account.
func Env(endpoint string) []string {
	return []string{
		"AWS_ENDPOINT_URL=" + endpoint, "AWS_ENDPOINT_URL_S3=" + endpoint, "AWS_REGION=us-east-1", "AWS_MAX_ATTEMPTS=2",
		"AWS_ACCESS_KEY_ID=test-key", "AWS_SECRET_ACCESS_KEY=test-secret", "AWS_SESSION_TOKEN=", "AWS_EC2_METADATA_DISABLED=true",
		"AWS_PROFILE=", "AWS_CONFIG_FILE=" + os.DevNull, "AWS_SHARED_CREDENTIALS_FILE=" + os.DevNull, "AWS_CA_BUNDLE=",
		"AWS_DEFAULT_PROFILE=", "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=", "AWS_S3_ADDRESSING_STYLE=", "AWS_S3_PART_MIB=",
		"AWS_SERVER_SIDE_ENCRYPTION=", "AWS_SSE_KMS_KEY_ID=",
	}
}

// Location returns the location of a key.
func (s *Server) Location(key string) string { return "s3://" + Bucket + "/" + key }

// SetFault replaces the fault; nil ends it.
func (s *Server) SetFault(f Fault) { s.fault.Store(&f) }

// Keys returns the keys of all objects, sorted.
func (s *Server) Keys() []string {
	list, err := s.backend.ListBucket(Bucket, nil, gofakes3.ListBucketPage{})
	if err != nil {
		s.t.Errorf("list the objects: %v", err)
		return nil
	}
	var keys []string
	for _, o := range list.Contents {
		keys = append(keys, o.Key)
	}
	return keys
}

// Uploads returns the keys of the pending multipart uploads.
func (s *Server) Uploads() []string {
	var list struct {
		Keys []string `xml:"Upload>Key"`
	}
	if err := xml.Unmarshal(s.serve(http.MethodGet, "?uploads", nil).Body.Bytes(), &list); err != nil {
		s.t.Errorf("list the uploads: %v", err)
	}
	return list.Keys
}

// Get returns the content of an object.
func (s *Server) Get(key string) []byte { return s.succeed(http.MethodGet, key, nil) }

// Put creates or replaces an object.
func (s *Server) Put(key string, content []byte) { s.succeed(http.MethodPut, key, content) }

// Remove deletes an object.
func (s *Server) Remove(key string) { s.succeed(http.MethodDelete, key, nil) }

func (s *Server) succeed(method, key string, body []byte) []byte {
	response := s.serve(method, "/"+key, body)
	if response.Code >= http.StatusMultipleChoices {
		s.t.Errorf("%s %s: %s", method, key, response.Body)
	}
	return response.Body.Bytes()
}

func (s *Server) serve(method, path string, body []byte) *httptest.ResponseRecorder {
	request := httptest.NewRequestWithContext(context.Background(), method, "/"+Bucket+path, bytes.NewReader(body))
	request.Header.Set("Content-Length", strconv.Itoa(len(body)))
	response := httptest.NewRecorder()
	s.Store.ServeHTTP(response, request)
	return response
}
