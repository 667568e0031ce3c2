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
tests. The project builds and passes its tests as it is; adapt it to your
needs. --web adds a React page that updates when an actor's state changes, and
a minimal login that issues tickets, the credentials with which browsers call
actors.

--empty leaves out the sample behavior. 'ringmaster new . --web' adds a blank
page and the login to the existing project in the current directory.`,
		Example: `  ringmaster new shop --web
  ringmaster new shop --kind basket --module example.com/me/shop
  ringmaster new shop --empty
  ringmaster new . --web`,
		Args: cli.Between(1, 1, "one project name"),
		RunE: func(c *cobra.Command, args []string) error {
			if args[0] == "." && p.Web {
				if p.Kind != "" || p.Module != "" || p.Service || source != "" {
					return exit.Errorf(exit.Usage, "'ringmaster new . --web' only adds a page; omit the flags that describe a new project")
				}
				return addWeb(env)
			}
			p.Name = args[0]
			return newProject(c.Context(), env, &p, source)
		},
	}
	f := c.Flags()
	f.StringVar(&p.Kind, "kind", "", "actor kind; default: NAME")
	f.StringVar(&p.Module, "module", "", "Go module path; default: example.com/NAME")
	f.BoolVar(&p.Service, "service", false, "declare the methods as a protobuf service, for typed clients in other languages")
	f.BoolVar(&p.Web, "web", false, "add a React page in the directory web; it needs Node.js")
	f.BoolVar(&p.Empty, "empty", false, "leave out the sample behavior, with its messages and tests")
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

// addWeb adds a page to the project in the current directory.
func addWeb(env *cli.Env) error {
	if err := checkNoProjectAccess("."); err != nil {
		return err
	}
	files, err := scaffold.AddWeb(".")
	if err != nil {
		return err
	}
	if err := writeProjectAccess("."); err != nil {
		return err
	}
	fmt.Fprintf(env.Out, "web: %d files\naccess.yaml: who may call the cluster; the tokens are in admin.token and login.token\n\n", files)
	fmt.Fprintf(env.Out, "  %s\n\nThen, in another terminal:\n\n  %s\n", devWithWeb, openWeb)
	return nil
}

// The steps that start a project with a page.
const (
	devWithWeb = "go run . dev --watch --types web/src/api.ts --access-file access.yaml --allow-origin http://localhost:5173"
	openWeb    = "npm --prefix web install\n  npm --prefix web run dev\n\nOpen http://localhost:5173. " +
		"Commands and the dashboard need the token in admin.token."
)

// printSteps describes the project and the next steps.
func printSteps(env *cli.Env, p *scaffold.Project, files int) {
	out := env.Out
	if p.Empty {
		fmt.Fprintf(out, "%s: %d files, module %s\n\n", p.Name, files, p.Module)
		fmt.Fprintf(out, "Next, write your messages and a behavior in %s. Its README.md lists the commands.\n", p.Name)
		return
	}
	fmt.Fprintf(out, "%s: %d files, kind %s, module %s\n\n", p.Name, files, p.Kind, p.Module)
	fmt.Fprintf(out, "  cd %s\n", p.Name)
	first := []string{"go test ./...", "go run . dev --watch"}
	then := fmt.Sprintf(`go run . call %s/one Add '{"delta":1}'`, p.Kind)
	if p.Web {
		first = []string{devWithWeb}
		then = openWeb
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
