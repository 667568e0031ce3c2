package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// IsCompletionRequest reports whether the arguments are a shell's request for completions.
func IsCompletionRequest(args []string) bool {
	return len(args) > 0 && (args[0] == cobra.ShellCompRequestCmd || args[0] == cobra.ShellCompNoDescRequestCmd)
}

// OfferValues names the values that complete a flag. They take effect with [RegisterOfferedValues].
func OfferValues(f *pflag.FlagSet, name string, values []string) {
	annotate(f, name, choicesKey, values...)
}

// RegisterOfferedValues passes the values of a command's flags to cobra. Call it only if [Env.Completing] is set.
func RegisterOfferedValues(c *cobra.Command) {
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if values, ok := f.Annotations[choicesKey]; ok {
			_ = c.RegisterFlagCompletionFunc(f.Name, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
		}
	})
}

// OfferMembers completes a flag with the names of the cluster's members.
func (env *Env) OfferMembers(c *cobra.Command, name string, r *nodeapi.Remote) {
	if env.Completing {
		_ = c.RegisterFlagCompletionFunc(name, CompleteMember(r)) // it fails only for an unknown or repeated flag
	}
}

// CompleteKinds completes the first argument with a kind of this program.
func (env *Env) CompleteKinds(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return env.Kinds(), cobra.ShellCompDirectiveNoFileComp
}

// CompleteActor completes KIND/.
func (env *Env) CompleteActor(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	var words []string
	for _, b := range env.Behaviors {
		words = append(words, b.Kind()+"/")
	}
	return words, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
}

// CompleteCall completes KIND/ and then a method of that kind.
func (env *Env) CompleteCall(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
	if len(args) != 1 {
		return env.CompleteActor(c, args, typed)
	}
	var words []string
	kind, _, _ := strings.Cut(args[0], "/")
	if b := env.Behavior(kind); b != nil {
		for _, m := range b.Methods() {
			words = append(words, m.Name)
		}
	}
	return words, cobra.ShellCompDirectiveNoFileComp
}

// CompleteMember completes the name of a member, which it gets from the cluster.
func CompleteMember(r *nodeapi.Remote) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		nodes, err := r.NewClient()
		if err != nil || len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		defer nodes.Close()
		m, err := nodeapi.Get[apitypes.MembersView](c.Context(), nodes, "/v1/members")
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return MemberNames(&m), cobra.ShellCompDirectiveNoFileComp
	}
}

// MemberNames returns the names of the current members.
func MemberNames(v *apitypes.MembersView) []string {
	var names []string
	for _, m := range v.Members {
		if m.Standing != apitypes.StandingFormer {
			names = append(names, m.Name)
		}
	}
	return names
}
