// Command postgres is the endpoint of change feeds that mirrors their kinds into PostgreSQL.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/ringmaster/ringmaster/cluster/webhook"
)

// timeout limits the start, and the reading of a request. A node waits as long for the response.
const timeout = 15 * time.Second

func main() {
	listen := flag.String("listen", "127.0.0.1:7450", "address of the endpoint")
	database := flag.String("database", "", "PostgreSQL connection string; the default comes from PGHOST, PGDATABASE and so on")
	schema := flag.String("schema", "ringmaster", "schema of the states; bucket entries go to this name with "+entriesSuffix)
	secretFile := flag.String("secret-file", "", "file with the secret of the feeds")
	flag.Parse()
	fmt.Fprintln(os.Stderr, run(*listen, *database, *schema, *secretFile))
	os.Exit(1)
}

// run serves until it fails. All its state is in the database, so it may be killed at any time.
func run(listen, database, schema, secretFile string) error {
	if secretFile == "" {
		return errors.New("-secret-file is missing; pass a file with the secret that 'ringmaster subscription create' printed")
	}
	text, err := os.ReadFile(secretFile)
	if err != nil {
		return fmt.Errorf("-secret-file: %w", err)
	}
	secret, err := webhook.ParseSecret(string(text))
	if err != nil {
		return fmt.Errorf("-secret-file: %w", err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	m, err := openMirror(ctx, database, schema)
	if err != nil {
		return err
	}
	port, err := new(net.ListenConfig).Listen(ctx, "tcp", listen)
	if err != nil {
		return err
	}
	slog.Info("mirroring changes", "listen", port.Addr(), "schema", schema)
	return (&http.Server{Handler: endpoint{secret, m}, ReadTimeout: timeout}).Serve(port)
}

type endpoint struct {
	secret webhook.Secret
	mirror *mirror
}

// ServeHTTP responds after PostgreSQL has committed the batch.
func (e endpoint) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	logger := slog.Default()
	fail := func(status int, err error) {
		logger.Warn("batch not stored", "error", err)
		w.Header().Set(webhook.ErrorHeader, reason(err))
		w.WriteHeader(status)
	}
	events, err := webhook.ReceiveBatch(r, e.secret)
	if err != nil {
		fail(http.StatusUnauthorized, err)
		return
	}
	b, err := decodeBatch(events)
	if err != nil {
		fail(http.StatusBadRequest, err)
		return
	}
	logger = logger.With("kind", b.kind, "partition", b.changes[0].Partition)
	var stored checkpointError
	switch err := e.mirror.store(r.Context(), b); {
	case errors.As(err, &stored):
		w.Header().Set(webhook.CheckpointHeader, string(stored))
		w.WriteHeader(http.StatusPreconditionFailed)
	case errors.Is(err, errOutOfStep):
		fail(http.StatusConflict, err)
	case rejectsRow(err):
		if key := b.onlyKey(); key != "" {
			logger = logger.With("key", key)
		}
		fail(http.StatusUnprocessableEntity, err)
	case err != nil:
		fail(http.StatusServiceUnavailable, err)
	}
}
