package term

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// prefixedRequest precedes a completion request that has all words after the executable,
// including the prefix.
const prefixedRequest = "__prefixed"

// AddCompletion adds cobra's completion command to root. Its scripts send their requests
// through the prefix, because the program passes nothing else to cmd.Run.
func (p Program) AddCompletion(root *cobra.Command) {
	var script bytes.Buffer
	root.SetOut(&script) // cobra's commands keep the writer that the root has now
	root.InitDefaultCompletionCmd()
	root.SetOut(nil)
	completion, _, err := root.Find([]string{"completion"})
	if err != nil {
		return
	}
	var request string
	if len(p.Prefix) > 0 {
		request = words(p.Prefix) + " " + prefixedRequest
	}
	for _, shell := range completion.Commands() {
		shell.Long = strings.ReplaceAll(shell.Long, root.Name()+" completion ", root.Name()+words(p.Prefix)+" completion ")
		generate := shell.RunE
		shell.RunE = func(c *cobra.Command, args []string) error {
			script.Reset()
			if err := generate(c, args); err != nil {
				return err
			}
			const plain = " " + cobra.ShellCompRequestCmd
			_, err := io.WriteString(c.OutOrStdout(), strings.ReplaceAll(script.String(), plain, request+plain))
			return err
		}
	}
}

// Complete removes the prefix from a completion request and returns the arguments for
// cobra. If the user is not completing a word after the prefix, it answers the request
// itself. Other arguments pass unchanged.
func (p Program) Complete(args []string, out io.Writer) (rest []string, answered bool) {
	if len(args) < 3 || args[0] != prefixedRequest {
		return args, false
	}
	typed, last := args[2:len(args)-1], args[len(args)-1]
	common := min(len(typed), len(p.Prefix))
	if slices.Equal(typed[:common], p.Prefix[:common]) {
		if common == len(p.Prefix) {
			return slices.Concat(args[1:2], args[2+common:]), false
		}
		if strings.HasPrefix(p.Prefix[common], last) {
			fmt.Fprintln(out, p.Prefix[common])
		}
	}
	fmt.Fprintf(out, ":%d\n", cobra.ShellCompDirectiveDefault)
	return nil, true
}
