package actorcmd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func subscriptionListenCommand(env *cli.Env) *cobra.Command {
	address, secretFile := "127.0.0.1:7450", ""
	c := &cobra.Command{
		Use:     "listen --secret-file FILE",
		Short:   "Run a test endpoint that verifies and prints events",
		Example: "  ringmaster subscription listen --secret-file chat.secret",
		Args:    cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			if secretFile == "" {
				return exit.Errorf(exit.Usage,
					"--secret-file is missing; pass a file with the secret that 'ringmaster subscription create' printed")
			}
			secret, err := readWebhookSecret(secretFile)
			if err != nil {
				return err
			}
			return printDeliveries(c.Context(), env, address, secret)
		},
	}
	c.Flags().Var(cli.ListenFlag(&address), "listen", "address of the endpoint")
	cli.OnlyGiven(c.Flags(), "listen") // the variable has the address of a node
	c.Flags().StringVar(&secretFile, "secret-file", "", "file with the subscription's secret")
	return c
}

func printDeliveries(ctx context.Context, env *cli.Env, address string, secret webhook.Secret) error {
	port, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return exit.Errorf(exit.Usage, "%w; choose another address with --listen", err)
	}
	var printing sync.Mutex
	server := &http.Server{ReadTimeout: subscriptionTimeout, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			return // a health check
		}
		events, err := webhook.ReceiveBatch(r, secret)
		printing.Lock()
		defer printing.Unlock()
		if err != nil {
			env.Say("rejected a request: %v", err)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		for _, e := range events {
			if e.Type == webhook.Heartbeat {
				continue
			}
			line, err := apitypes.JSONText(e)
			if err == nil {
				_, err = fmt.Fprintf(env.Out, "%s\n", line)
			}
			if err != nil {
				w.WriteHeader(http.StatusInternalServerError)
				return
			}
		}
	})}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	env.Say("Listening at http://%s. Ctrl-C stops it.", port.Addr())
	if err := server.Serve(port); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
