package cmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/storage"
)

func (a *app) explainCommand() *cobra.Command {
	var out output
	c := &cobra.Command{
		Use:     "explain [ID]",
		Short:   "Explain an error ID, such as RM-0204",
		Long:    "Explains an error, its causes and its fixes. Every error message has an ID.\nWithout an ID, lists all errors. Works offline.",
		Example: "  ringmaster explain RM-0204\n  ringmaster explain",
		Args:    between(0, 1, "at most one error ID"),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return a.print(&out, api.ErrorCatalog(), errorsText, errorIDs)
			}
			t, err := findError(args[0])
			if err != nil {
				return err
			}
			return a.print(&out, t, func(p *page) { explanation(p, t) }, func() []string { return []string{t.ID} })
		},
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			var words []string
			for _, t := range api.ErrorCatalog() {
				words = append(words, t.ID+"\t"+t.Title)
			}
			return words, cobra.ShellCompDirectiveNoFileComp
		},
	}
	out.flags(c)
	return c
}

func errorIDs() []string {
	var ids []string
	for _, t := range api.ErrorCatalog() {
		ids = append(ids, t.ID)
	}
	return ids
}

// findError accepts RM-0204, rm-204 and 204.
func findError(text string) (api.ErrorInfo, error) {
	number := strings.TrimLeft(strings.TrimPrefix(strings.ToUpper(text), "RM-"), "0")
	all := api.ErrorCatalog()
	at := slices.IndexFunc(all, func(t api.ErrorInfo) bool {
		return number != "" && strings.TrimLeft(strings.TrimPrefix(t.ID, "RM-"), "0") == number
	})
	if at >= 0 {
		return all[at], nil
	}
	hint := ""
	if near := actors.Nearest(strings.ToUpper(text), errorIDs()); near != "" {
		hint = fmt.Sprintf(". Did you mean %s?", near)
	}
	return api.ErrorInfo{}, exitf(ExitNotFound, "unknown error ID %q%s\n  list all: ringmaster explain", text, hint)
}

func errorsText(p *page) {
	var rows [][]string
	for _, t := range api.ErrorCatalog() {
		rows = append(rows, []string{t.ID, t.Title})
	}
	p.table([]string{"ID", "ERROR"}, rows)
}

func explanation(p *page, t api.ErrorInfo) {
	p.linef("%s: %s", t.ID, t.Title)
	p.linef("")
	p.wrapped("", "", t.Cause)
	p.linef("")
	p.linef("What to do:")
	for _, step := range t.Next {
		p.wrapped("  - ", "    ", step)
	}
}

// wrapped adds a text in lines that fit the terminal, with a prefix for the first and the
// next lines.
func (p *page) wrapped(first, next, text string) {
	line := first
	for word := range strings.FieldsSeq(p.app.pasteable(text)) {
		if len(strings.TrimSpace(line)) > len(strings.TrimSpace(first)) && width(line+word) > lineWidth-2 {
			p.data(strings.TrimRight(line, " "))
			line = next
		}
		line += word + " "
	}
	p.data(strings.TrimRight(line, " "))
}

// storageErrorIDs maps the kinds of storage.Error to error IDs.
var storageErrorIDs = map[storage.Kind]string{
	storage.Failed: api.ErrorIDDisk, storage.InUse: api.ErrorIDDirectoryInUse, storage.Unreadable: api.ErrorIDDirectoryAccess,
	storage.NotOurs: api.ErrorIDForeignDirectory, storage.Corrupt: api.ErrorIDCorruptData, storage.TooNew: api.ErrorIDNewerData,
	storage.DiskFull: api.ErrorIDDiskFull,
}

// knownErrorIDs maps exported errors to error IDs.
var knownErrorIDs = []struct {
	err error
	id  string
}{
	{gossip.ErrNameTaken, api.ErrorIDNameTaken},
	{gossip.ErrNodeIDTaken, api.ErrorIDDuplicateIdentity},
	{gossip.ErrKeyMismatch, api.ErrorIDGossipKey},
	{gossip.ErrOtherCluster, api.ErrorIDOtherCluster},
	{gossip.ErrListen, api.ErrorIDAddressInUse},
	{syscall.EADDRINUSE, api.ErrorIDAddressInUse},
	{syscall.EADDRNOTAVAIL, api.ErrorIDAddressInUse},
	{gossip.ErrConfig, api.ErrorIDConfig},
	{cluster.ErrConfig, api.ErrorIDConfig},
}

// exitErrorIDs maps exit codes to error IDs, for all other errors.
var exitErrorIDs = map[int]string{
	ExitFailed: api.ErrorIDOther, ExitUsage: api.ErrorIDUsage, ExitUnreachable: api.ErrorIDUnreachable,
	ExitUnavailable: api.ErrorIDUnavailable, ExitNotFound: api.ErrorIDNameNotFound, ExitDeadline: api.ErrorIDTimeout,
	ExitForbidden: api.ErrorIDForbidden, ExitCheck: api.ErrorIDCheckFailed, ExitIncomplete: api.ErrorIDCheckFailed,
}

// errorIDOf returns the ID of an error; exit is its exit code.
func errorIDOf(err error, exit int) string {
	if p, ok := errors.AsType[*problemError](err); ok {
		if p.Explain == api.ErrorIDIndexNotReady || p.Explain == api.ErrorIDReplyMissing || p.Explain == api.ErrorIDDiskNearlyFull {
			return p.Explain
		}
		return api.ErrorID(p.Code, len(p.Missing) > 0)
	}
	if errors.Is(err, actors.ErrDiskFull) {
		return api.ErrorIDDiskNearlyFull
	}
	if e, ok := errors.AsType[*actors.Error](err); ok {
		return api.ErrorID(actors.CodeName(e.Code), len(e.Missing) > 0)
	}
	if e, ok := errors.AsType[*storage.Error](err); ok {
		return storageErrorIDs[e.Kind]
	}
	for _, known := range knownErrorIDs {
		if errors.Is(err, known.err) {
			return known.id
		}
	}
	return exitErrorIDs[exit]
}
