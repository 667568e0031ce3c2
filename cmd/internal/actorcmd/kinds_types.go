package actorcmd

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/internal/clienttypes"
)

func kindTypesCommand(env *cli.Env) *cobra.Command {
	var r nodeapi.Remote
	var kinds []string
	c := &cobra.Command{
		Use:   "types FILE",
		Short: "Generate types for TypeScript, JavaScript or Python",
		Long: `Asks a node for the types of its kinds, workflows and tasks, and writes them
to FILE, for the TypeScript or the Python package. The extension selects the
language: .ts, .js, .cjs or .py. If FILE already has content that was not
generated, the command fails and leaves the file as it is.`,
		Example: "  ringmaster kinds types web/src/api.ts\n  ringmaster kinds types api.py --kind cart,order",
		Args:    cli.Between(1, 1, "one file, such as api.ts"),
		RunE:    func(c *cobra.Command, args []string) error { return writeTypes(c.Context(), env, &r, args[0], kinds) },
	}
	cli.RemoteFlags(c, &r, cli.CallTimeout, "request timeout")
	c.Flags().StringSliceVar(&kinds, "kind", nil, "only these kinds; comma-separated or repeated")
	return c
}

func writeTypes(ctx context.Context, env *cli.Env, r *nodeapi.Remote, file string, kinds []string) error {
	language, err := clienttypes.LanguageOf(file)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	c, err := r.NewClient()
	if err != nil {
		return err
	}
	defer c.Close()
	query := url.Values{"language": {language}}
	if len(kinds) > 0 {
		query.Set("kind", strings.Join(kinds, ","))
	}
	_, source, err := c.First(ctx, http.MethodGet, clienttypes.Path+"?"+query.Encode(), "", nil)
	if err != nil {
		return err
	}
	switch changed, err := clienttypes.Save(file, source); {
	case err != nil:
		return err
	case changed:
		env.Say("wrote %s", file)
	default:
		env.Say("%s is up to date", file)
	}
	return nil
}
