// Command nats is the endpoint of a subscription that publishes its events to NATS JetStream.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
)

const (
	stream = "RINGMASTER"
	// An event's subject is subjectPrefix and its kind.
	subjectPrefix = "ringmaster."
	// timeout is shorter than the time that a node waits for the response.
	timeout = 10 * time.Second
	// pingInterval lets the adapter leave a frozen server within seconds instead of minutes.
	pingInterval = 5 * time.Second
)

var errTooLarge = errors.New("the event exceeds the NATS server's max_payload")

func main() {
	listen := flag.String("listen", "127.0.0.1:7450", "address of the endpoint")
	server := flag.String("nats", nats.DefaultURL, "URL of the NATS server")
	secretFile := flag.String("secret-file", "", "file with the subscription's secret")
	flag.Parse()
	fmt.Fprintln(os.Stderr, run(*listen, *server, *secretFile))
	os.Exit(1)
}

// run serves until it fails. It keeps no state, so it may be killed at any time.
func run(listen, server, secretFile string) error {
	secret, err := os.ReadFile(secretFile)
	if err != nil {
		return fmt.Errorf("-secret-file: %w", err)
	}
	a, err := connect(server, strings.TrimSpace(string(secret)))
	if err != nil {
		return err
	}
	slog.Info("publishing events", "listen", listen, "stream", stream)
	return (&http.Server{Addr: listen, Handler: a, ReadTimeout: timeout}).ListenAndServe()
}

type adapter struct {
	signatures *standardwebhooks.Webhook
	js         jetstream.JetStream
}

// connect connects to NATS and creates the stream, unless it exists.
func connect(server, secret string) (*adapter, error) {
	signatures, err := standardwebhooks.NewWebhook(secret)
	if err != nil || secret == "" {
		return nil, errors.New("-secret-file must contain the secret that 'ringmaster subscription create' printed")
	}
	// Without a buffer, a publish fails while NATS is down, and the cluster retries it.
	conn, err := nats.Connect(server, nats.MaxReconnects(-1), nats.IgnoreAuthErrorAbort(), nats.ReconnectBufSize(-1),
		nats.PingInterval(pingInterval))
	if err != nil {
		return nil, fmt.Errorf("connect to NATS: %w", err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	js, err := jetstream.New(conn)
	if err == nil {
		_, err = js.CreateStream(ctx, jetstream.StreamConfig{Name: stream, Subjects: []string{subjectPrefix + ">"}, Duplicates: time.Hour})
	}
	if err != nil && !errors.Is(err, jetstream.ErrStreamNameAlreadyInUse) {
		conn.Close()
		return nil, fmt.Errorf("create the stream %s, which needs 'nats-server -js': %w", stream, err)
	}
	return &adapter{signatures, js}, nil
}

// ServeHTTP responds after JetStream has the event. Only then does the cluster send the actor's
// next one, so the stream has them in order. JetStream drops duplicates by their ID.
func (a *adapter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	fail := func(status int, err error) {
		slog.Warn("event not published", "error", err)
		w.Header().Set("Ringmaster-Error", err.Error())
		w.WriteHeader(status)
	}
	if strings.HasPrefix(r.Header.Get("Content-Type"), "application/cloudevents-batch") {
		fail(http.StatusBadRequest, errors.New("this adapter publishes events; create the subscription without --changes"))
		return
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, a.js.Conn().MaxPayload()))
	if errors.As(err, new(*http.MaxBytesError)) {
		fail(http.StatusRequestEntityTooLarge, errTooLarge)
		return
	} else if err != nil {
		fail(http.StatusBadRequest, err)
		return
	}
	if err := a.signatures.Verify(body, r.Header); err != nil {
		fail(http.StatusUnauthorized, err)
		return
	}
	var event struct{ ID, Source string }
	if err := json.Unmarshal(body, &event); err != nil {
		fail(http.StatusBadRequest, err)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), timeout)
	defer cancel()
	m := &nats.Msg{
		Subject: subjectPrefix + path.Base(event.Source), Data: body, Header: nats.Header{"Content-Type": {"application/cloudevents+json"}},
	}
	switch _, err := a.js.PublishMsg(ctx, m, jetstream.WithMsgID(event.ID)); {
	case errors.Is(err, nats.ErrMaxPayload):
		fail(http.StatusRequestEntityTooLarge, errTooLarge)
	case errors.Is(err, nats.ErrReconnectBufExceeded):
		fail(http.StatusServiceUnavailable, errors.New("the adapter has no connection to NATS"))
	case err != nil:
		fail(http.StatusServiceUnavailable, err)
	}
}
