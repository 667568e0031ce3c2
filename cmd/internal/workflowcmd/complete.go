package workflowcmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// completionsMax limits the runs that completion offers.
const completionsMax = 100

// A completer returns the words for one argument or flag. Words that end in a slash are incomplete.
type completer func(ctx context.Context, r nodeapi.RunReader, args []string, typed string) []string

// complete returns the shell completion of a command. Each argument has a completer, which gets its words from the cluster.
func complete(remote *nodeapi.Remote, completers ...completer) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		nodes, err := remote.NewClient()
		if err != nil || len(args) >= len(completers) {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		defer nodes.Close()
		words := completers[len(args)](c.Context(), nodeapi.RunReader{Nodes: nodes}, args, typed)
		if len(words) > 0 && strings.HasSuffix(words[0], "/") {
			return words, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
		}
		return words, cobra.ShellCompDirectiveNoFileComp
	}
}

// kinds completes the names of workflows, with a suffix.
func kinds(suffix string) completer {
	return func(ctx context.Context, r nodeapi.RunReader, _ []string, _ string) (words []string) {
		view, _ := r.Workflows(ctx) // completion shows no errors
		for i := range view.Workflows {
			words = append(words, view.Workflows[i].Kind+suffix)
		}
		return words
	}
}

// newestRuns completes KIND/ and then the ID of a run in one of the statuses, or in any.
func newestRuns(statuses ...string) completer {
	return func(ctx context.Context, r nodeapi.RunReader, args []string, typed string) (words []string) {
		kind, _, found := strings.Cut(typed, "/")
		if !found {
			return kinds("/")(ctx, r, args, typed)
		}
		page, _ := r.List(ctx, nodeapi.RunQuery{Kind: kind, Statuses: statuses, Limit: completionsMax})
		for _, info := range page.Runs {
			if term.Printable(info.ID) == info.ID {
				words = append(words, kind+"/"+info.ID)
			}
		}
		return words
	}
}

// signals completes the signals of the run in the first argument.
func signals(ctx context.Context, r nodeapi.RunReader, args []string, _ string) []string {
	kind, _, _ := strings.Cut(args[0], "/")
	view, _ := r.Workflows(ctx)
	for i := range view.Workflows {
		if w := &view.Workflows[i]; w.Kind == kind {
			return signalNames(w)
		}
	}
	return nil
}
