package cmd

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/project"
	"github.com/ringmaster/ringmaster/cmd/scaffold"
)

// newTidyTimeout limits 'go mod tidy', which may download modules.
const newTidyTimeout = 5 * time.Minute

func newProjectCommand(env *cli.Env) *cobra.Command {
	var p scaffold.Project
	var source string
	c := &cobra.Command{
		Use:   "new NAME",
		Short: "Create a project with a behavior, program and tests",
		Long: `Creates a Go module in the directory NAME: messages with generated code, a
behavior, a program that runs it, a unit test, a scenario and simulation
tests. It builds and passes them; adapt it to your needs. --web adds a React
page whose state is live, and a minimal login that issues tickets.`,
		Example: "  ringmaster new shop --web\n  ringmaster new shop --kind basket --module example.com/me/shop",
		Args:    cli.Between(1, 1, "one project name"),
		RunE: func(c *cobra.Command, args []string) error {
			p.Name = args[0]
			return newProject(c.Context(), env, &p, source)
		},
	}
	f := c.Flags()
	f.StringVar(&p.Kind, "kind", "", "actor kind; default: NAME")
	f.StringVar(&p.Module, "module", "", "Go module path; default: example.com/NAME")
	f.BoolVar(&p.Service, "service", false, "declare the methods as a protobuf service, for typed clients in other languages")
	f.BoolVar(&p.Web, "web", false, "add a React page in the directory web; it needs Node.js")
	f.StringVar(&source, "ringmaster", "", "Ringmaster checkout to build with; default: the source of this program")
	return c
}

func newProject(ctx context.Context, env *cli.Env, p *scaffold.Project, source string) error {
	if err := p.Check(); err != nil {
		return exit.With(exit.Usage, err)
	}
	library, err := project.FindCheckout(source, env.Version, newVersionView().Commit)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	p.Library = library
	return writeProject(ctx, env, p)
}

func writeProject(ctx context.Context, env *cli.Env, p *scaffold.Project) error {
	files, err := p.Files(ctx)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	if err := scaffold.Write(p.Name, files); err != nil {
		return err
	}
	if p.Web {
		if err := writeProjectAccess(p.Name); err != nil {
			return err
		}
	}
	if p.Library.Dir == "" {
		if err := tidy(ctx, p.Name); err != nil {
			return exit.Errorf(exit.Failed, "%s was created, but does not build yet: %w\nFix that, and run 'go mod tidy' in %[1]s. "+
				"If Ringmaster %[3]s cannot be downloaded, delete %[1]s and create it with --ringmaster DIR, from a checkout",
				p.Name, err, p.Library.Version)
		}
	}
	printSteps(env, p, len(files))
	return nil
}

// printSteps describes the project and the next steps.
func printSteps(env *cli.Env, p *scaffold.Project, files int) {
	out := env.Out
	fmt.Fprintf(out, "%s: %d files, kind %s, module %s\n\n", p.Name, files, p.Kind, p.Module)
	fmt.Fprintf(out, "  cd %s\n", p.Name)
	first := []string{"go test ./...", "go run . dev --watch"}
	then := fmt.Sprintf(`go run . call %s/one Add '{"delta":1}'`, p.Kind)
	if p.Web {
		first = []string{"go run . dev --watch --types web/src/api.ts --access-file access.yaml --allow-origin http://localhost:5173"}
		then = "npm --prefix web install\n  npm --prefix web run dev\n\nOpen http://localhost:5173. " +
			"Commands and the dashboard need the token in admin.token."
	}
	for _, s := range first {
		fmt.Fprintf(out, "  %s\n", s)
	}
	fmt.Fprintf(out, "\nThen, in another terminal:\n\n  %s\n", then)
}

func tidy(ctx context.Context, dir string) error {
	ctx, cancel := context.WithTimeout(ctx, newTidyTimeout)
	defer cancel()
	c := exec.CommandContext(ctx, "go", "mod", "tidy")
	c.Dir = dir
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("go mod tidy: %w\n%s", err, strings.TrimSpace(string(out)))
	}
	return nil
}
