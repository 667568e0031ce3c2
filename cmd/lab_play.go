package cmd

import (
	"context"
	"fmt"
	"net"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/playground"
	"github.com/ringmaster/ringmaster/internal/playground/server"
)

// servePlayground serves the playground until the context ends. Its page begins with a script.
func servePlayground(ctx context.Context, env *cli.Env, address string, first playground.Script) error {
	session := playground.NewSession(first)
	defer session.Close()
	return serveLab(ctx, address, server.Handler(session), func(at net.Addr) {
		fmt.Fprintf(env.Out, "Playground  http://%s/\nCtrl-C ends the lab.\n", at)
	})
}

// replayLab opens or prints the run of a link.
func replayLab(ctx context.Context, env *cli.Env, l *labConfig) error {
	script, err := playground.ParseLink(l.replay, version)
	if err != nil {
		return exit.Errorf(exit.Usage, "--replay: %w", err)
	}
	if !l.print {
		return servePlayground(ctx, env, l.listen, script)
	}
	report, err := playground.Replay(ctx, script)
	if err != nil {
		return err
	}
	fmt.Fprint(env.Out, report)
	switch {
	case report.Differs:
		return exit.Errorf(exit.Check, "the trace differs from the link's, because another build of %s made the link", version)
	case len(report.Violated) > 0 && script.Defect == "":
		return exit.Errorf(exit.Check, "the simulated cluster violated a guarantee, a bug of ringmaster; please report the link")
	}
	return nil
}
