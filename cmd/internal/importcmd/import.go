// Package importcmd has the command 'import'. It turns a file into the rows that package importer
// sends, decides whether an import starts or continues, and reports the result.
package importcmd

import (
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/importer"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/program"
	"github.com/ringmaster/ringmaster/cmd/internal/rowmap"
	"github.com/ringmaster/ringmaster/cmd/internal/settings"
)

// concurrencyMax keeps the rows in flight within the queues of a node.
const concurrencyMax = 4096

// options has the arguments and flags.
type options struct {
	remote nodeapi.Remote
	out    cli.Output
	// kind and method are empty if they are not given.
	file, kind, method string

	mapping       rowmap.Config
	maps          []string
	decimal, zone string
	replace       bool

	dryRun, again    bool
	journal, inDoubt string
	concurrency      int
	// repeat has the arguments after the file that an import of its bad rows needs, too.
	repeat string
}

// mappingFlags apply only to rows that become commands.
var mappingFlags = []string{"key", "map", "ignore", "ignore-unknown", "decimal", "time-zone"}

// Import returns the command 'import'.
func Import(env *cli.Env) *cobra.Command {
	var o options
	c := &cobra.Command{
		Use:   "import FILE|- [KIND [METHOD]]",
		Short: "Send the rows of a file to a command, or load an export",
		Long: `With KIND and METHOD, sends each row of a CSV or JSON file to that command.
One column has the actor's key, and the others set the request's fields of the
same names. Rows of one actor are applied in the order of the file.

Without METHOD, stores the actors in a file from 'ringmaster export', without
running handlers. An export in CSV needs KIND.

Bad rows don't stop the import. They are printed with their lines, and written
to a file that you can fix and import. The exit code is then 1.

After an interruption, run the same command again. A journal in FILE.import
ensures that no row is applied twice. If the cluster no longer knows whether a
row was applied, the import names the row and exits with 6.`,
		Example: `  ringmaster import users.csv user Update --key id --dry-run
  ringmaster import users.csv user Update --key id --map Land=country
  ringmaster import rooms.jsonl.gz`,
		Args: cli.Between(1, 3, "FILE and, unless it is an export, KIND METHOD"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := o.parse(c.Flags(), args); err != nil {
				return err
			}
			return run(c.Context(), env, &o)
		},
		ValidArgsFunction: func(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
			switch len(args) {
			case 0:
				return nil, cobra.ShellCompDirectiveDefault
			case 1:
				return env.CompleteKinds(c, nil, typed)
			}
			return env.CompleteCall(c, args[1:], typed)
		},
	}
	o.addFlags(c.Flags())
	cli.RemoteFlags(c, &o.remote, 30*time.Second, "time limit of one row, including retries")
	o.out.AddFlags(c)
	return c
}

func (o *options) addFlags(f *pflag.FlagSet) {
	f.StringVar(&o.mapping.Key, "key", "", `column with the actor's key; default: the request's key field, or "key"`)
	f.StringArrayVar(&o.maps, "map", nil, "set a field from a column with another name: COLUMN=FIELD; repeatable")
	f.StringArrayVar(&o.mapping.Ignore, "ignore", nil, "column that sets no field; repeatable")
	f.BoolVar(&o.mapping.IgnoreUnknown, "ignore-unknown", false, "ignore all columns that match no field")
	f.StringVar(&o.decimal, "decimal", "", "decimal separator, point or comma; default: accept what is unambiguous")
	f.StringVar(&o.zone, "time-zone", "", "time zone of times without one, such as UTC or Europe/Berlin")
	f.BoolVar(&o.replace, "replace", false, "let an export replace actors that exist")
	f.BoolVar(&o.dryRun, "dry-run", false, "check the rows, and change nothing")
	f.BoolVar(&o.again, "again", false, "import all rows although they were imported before")
	f.StringVar(&o.inDoubt, "in-doubt", string(importer.Stop), "for rows that may have been applied: stop, skip or retry")
	f.StringVar(&o.journal, "journal", "", "directory for the journal and the bad rows; default: next to the file")
	f.IntVar(&o.concurrency, "concurrency", 1024, "number of rows in flight")
	// These describe one file, so a variable must not carry them to the next.
	f.VisitAll(func(flag *pflag.Flag) { settings.OnlyGiven(f, flag.Name) })
}

func (o *options) parse(flags *pflag.FlagSet, args []string) (err error) {
	all := append(slices.Clone(args), "", "")
	o.file, o.kind, o.method = all[0], all[1], all[2]
	words := slices.Clone(args[1:])
	for _, name := range mappingFlags {
		switch f := flags.Lookup(name); {
		case !f.Changed:
		case o.method == "":
			return exit.Errorf(exit.Usage, "--%s needs a command: ringmaster import FILE KIND METHOD", name)
		case f.Value.Type() == "bool":
			words = append(words, "--"+name+"="+f.Value.String())
		case f.Value.Type() == "string":
			words = append(words, "--"+name, f.Value.String())
		}
	}
	o.mapping.Fields = map[string]string{}
	for _, pair := range o.maps {
		i := strings.LastIndex(pair, "=")
		if i <= 0 || o.mapping.Fields[pair[:i]] != "" {
			return exit.Errorf(exit.Usage, "--map %q: use COLUMN=FIELD, once for each column", pair)
		}
		o.mapping.Fields[pair[:i]], words = pair[i+1:], append(words, "--map", pair)
	}
	for _, name := range o.mapping.Ignore {
		words = append(words, "--ignore", name)
	}
	if o.replace {
		words = append(words, "--replace")
	}
	for _, word := range words {
		o.repeat += " " + program.Quote(word)
	}
	if o.zone != "" {
		if o.mapping.Zone, err = time.LoadLocation(o.zone); err != nil {
			return exit.Errorf(exit.Usage, "--time-zone: %w; use a name such as UTC or Europe/Berlin", err)
		}
	}
	o.mapping.Decimal = map[string]byte{"point": '.', ".": '.', "comma": ',', ",": ','}[strings.ToLower(o.decimal)]
	return o.check()
}

func (o *options) check() error {
	switch policy := importer.DoubtPolicy(o.inDoubt); {
	case o.decimal != "" && o.mapping.Decimal == 0:
		return exit.Errorf(exit.Usage, "--decimal %q: use point or comma", o.decimal)
	case policy != importer.Stop && policy != importer.Skip && policy != importer.Retry:
		return exit.Errorf(exit.Usage, "--in-doubt %q: use stop, skip or retry", o.inDoubt)
	case o.concurrency < 1 || o.concurrency > concurrencyMax:
		return exit.Errorf(exit.Usage, "--concurrency %d must be between 1 and %d", o.concurrency, concurrencyMax)
	case o.replace && o.method != "":
		return exit.Errorf(exit.Usage, "--replace applies only to an export; a command decides itself what it changes")
	}
	return o.out.Check()
}
