package cli

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// ExampleFile returns a configuration file that has every setting as a comment.
func ExampleFile(c *cobra.Command, asTOML bool) string {
	var b strings.Builder
	fmt.Fprintf(&b, `# Settings for 'ringmaster %s'. Remove the # before a setting to change it.
# Flags and environment variables override this file. Relative paths start at
# the working directory.
`, strings.TrimPrefix(c.CommandPath(), c.Root().DisplayName()+" "))
	c.Flags().SortFlags = false
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if IsOnlyGiven(f) || f.Name == "config" || f.Hidden || f.Deprecated != "" {
			return
		}
		usage, _, _ := strings.Cut(f.Usage, " [RINGMASTER_")
		b.WriteString("\n")
		line := "#"
		for word := range strings.FieldsSeq(usage) {
			if len(line)+len(word) > term.LineWidth-2 {
				b.WriteString(line + "\n")
				line = "#"
			}
			line += " " + word
		}
		b.WriteString(line + "\n#" + f.Name)
		if value := exampleValue(f); asTOML {
			b.WriteString(" = " + value + "\n")
		} else {
			b.WriteString(": " + value + "\n")
		}
	})
	return b.String()
}

// exampleValue is the default of a flag in a form that both YAML and TOML accept.
func exampleValue(f *pflag.Flag) string {
	text := FlagText(f.Value)
	if TakesList(f.Value) {
		var items []string
		for item := range strings.SplitSeq(text, ",") {
			if item != "" {
				items = append(items, strconv.Quote(item))
			}
		}
		return "[" + strings.Join(items, ", ") + "]"
	}
	if _, err := strconv.ParseInt(text, 10, 64); err == nil || text == "true" || text == "false" {
		return text
	}
	return strconv.Quote(text)
}
