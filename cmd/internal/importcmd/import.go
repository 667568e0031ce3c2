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
	"github.com/ringmaster/ringmaster/cmd/internal/rowfile"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// concurrencyMax keeps the rows in flight within the queues of a node.
const concurrencyMax = 4096

// options holds the arguments and flags.
type options struct {
	remote nodeapi.Remote
	out    cli.Output
	// kind and method are empty if they are not given.
	file, kind, method string

	mapping                    rowfile.MapperConfig
	reading                    rowfile.Options
	maps, dates                []string
	encoding, quoting, columns string
	decimal, zone              string
	replace                    bool

	dryRun, again    bool
	journal, inDoubt string
	concurrency      int
	// repeat holds the arguments after the file's name, which an import of the bad rows needs too.
	repeat string
	// modern means that a flag is given which the legacy rules for reading a file lack.
	modern bool
}

// mappingFlags apply only to rows that become commands, except --ignore-unknown.
var mappingFlags = []string{"key", "map", "ignore", "ignore-unknown", "decimal", "time-zone"}

// formatFlags describe the file's conventions. All but the first apply only to rows that become commands.
var formatFlags = []string{"encoding", "quoting", "columns", "null", "date-format"}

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

The import first reads the whole file to learn its encoding, quoting, decimal
separator and order of day and month. If the file could be read in more than
one way, the import sends nothing and names the flag that settles it.

Bad rows don't stop the import. They are printed with their lines, and written
to a file that you can fix and import. The exit code is then 1.

After an interruption, run the same command again. A journal in FILE.import
ensures that no row is applied twice. If the cluster no longer knows whether a
row was applied, the import names the row and exits with 6.`,
		Example: `  ringmaster import users.csv user Update --key id --dry-run
  ringmaster import users.csv user Update --key id --map Land=country
  ringmaster import a.tsv user Update --columns key,born --date-format dmy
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
	f.BoolVar(&o.mapping.IgnoreUnknown, "ignore-unknown", false,
		"ignore all columns that match no field; in an export, drop the data of unknown fields")
	f.StringVar(&o.decimal, "decimal", "", "decimal separator, point or comma; default: as the file shows")
	f.StringSliceVar(&o.dates, "date-format", nil,
		"dmy, mdy or ymd; for numbers unix, unix-ms, unix-us, unix-ns or excel; default: as the file shows")
	f.StringVar(&o.encoding, "encoding", "", "encoding of a file that is not Unicode, such as windows-1250 or shift_jis")
	f.StringVar(&o.quoting, "quoting", "",
		"how cells are enclosed: quotes, none, or backslash for database dumps; default: as the file shows")
	f.StringVar(&o.columns, "columns", "", "names of the columns of a file without a header, separated by commas")
	f.StringArrayVar(&o.reading.Nulls, "null", nil, `cell that means no value, such as NA; repeatable; default: \N`)
	f.StringVar(&o.zone, "time-zone", "", "time zone of times without one, such as UTC or Europe/Berlin")
	f.BoolVar(&o.replace, "replace", false, "let an export replace actors that exist")
	f.BoolVar(&o.dryRun, "dry-run", false, "check the rows, and change nothing")
	f.BoolVar(&o.again, "again", false, "import all rows although they were imported before")
	f.StringVar(&o.inDoubt, "in-doubt", string(importer.Stop), "for rows that may have been applied: stop, skip or retry")
	f.StringVar(&o.journal, "journal", "", "directory for the journal and the bad rows; default: next to the file")
	f.IntVar(&o.concurrency, "concurrency", 1024, "number of rows in flight")
	// These describe one file, so a variable must not carry them to the next.
	f.VisitAll(func(flag *pflag.Flag) { cli.OnlyGiven(f, flag.Name) })
}

func (o *options) parse(flags *pflag.FlagSet, args []string) (err error) {
	all := append(slices.Clone(args), "", "")
	o.file, o.kind, o.method = all[0], all[1], all[2]
	words := slices.Clone(args[1:])
	for _, name := range mappingFlags {
		switch f := flags.Lookup(name); {
		case !f.Changed:
		case o.method == "" && name != "ignore-unknown":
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
		o.mapping.Fields[pair[:i]] = pair[i+1:]
		words = append(words, "--map", pair)
	}
	for _, name := range o.mapping.Ignore {
		words = append(words, "--ignore", name)
	}
	if err := o.parseFormat(flags); err != nil {
		return err
	}
	// The file of bad rows has its own encoding, quoting and header.
	if len(o.dates) > 0 {
		words = append(words, "--date-format", strings.Join(o.dates, ","))
	}
	for _, marker := range o.reading.Nulls {
		words = append(words, "--null", marker)
	}
	if o.replace {
		words = append(words, "--replace")
	}
	for _, word := range words {
		o.repeat += " " + term.Quote(word)
	}
	if o.zone != "" {
		o.mapping.Zone, err = time.LoadLocation(o.zone)
		if err != nil {
			return exit.Errorf(exit.Usage, "--time-zone: %w; use a name such as UTC or Europe/Berlin", err)
		}
	}
	o.mapping.Decimal = map[string]byte{"point": '.', ".": '.', "comma": ',', ",": ','}[strings.ToLower(o.decimal)]
	return o.check()
}

func (o *options) parseFormat(flags *pflag.FlagSet) (err error) {
	for i, name := range formatFlags {
		if flags.Changed(name) && i > 0 && o.method == "" {
			return exit.Errorf(exit.Usage, "--%s needs a command: ringmaster import FILE KIND METHOD", name)
		}
		o.modern = o.modern || flags.Changed(name)
	}
	for _, name := range o.dates {
		if err := o.mapping.SetDateFormat(strings.ToLower(name)); err != nil {
			return exit.Errorf(exit.Usage, "--date-format %q: %w", name, err)
		}
	}
	if o.encoding != "" {
		o.reading.Encoding, err = rowfile.ParseEncoding(o.encoding)
		if err != nil {
			return exit.Errorf(exit.Usage, "--encoding: %w", err)
		}
	}
	if o.columns != "" {
		for name := range strings.SplitSeq(o.columns, ",") {
			o.reading.Columns = append(o.reading.Columns, strings.TrimSpace(name))
		}
	}
	o.reading.Quoting = rowfile.Quoting(strings.ToLower(o.quoting))
	if !slices.Contains([]rowfile.Quoting{"", rowfile.Quotes, rowfile.NoQuoting, rowfile.Backslash}, o.reading.Quoting) {
		return exit.Errorf(exit.Usage, "--quoting %q: use quotes, none or backslash", o.quoting)
	}
	return nil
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
