package securitycmd

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// certificatesView is the output of 'certs show'.
type certificatesView struct {
	Certificates []certdir.Certificate `json:"certificates"`
}

func certsShowCommand(env *cli.Env) *cobra.Command {
	var dir string
	var out cli.Output
	c := &cobra.Command{
		Use:   "show [PATH...]",
		Short: "Show subject, names, role and expiry of certificates",
		Long: `Shows all certificates in the files and directories, by default those in
--certs-dir. Exits with 8 if one is expired or does not match its key or CA.`,
		Example: "  ringmaster certs show\n  ringmaster certs show /etc/ssl/certs/ca-certificates.crt -o json",
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				args = []string{dir}
			}
			return certsShow(env, args, &out)
		},
	}
	c.Flags().StringVar(&dir, "certs-dir", "certs", "directory with the certificates")
	out.AddFlags(c)
	return c
}

func certsShow(env *cli.Env, paths []string, out *cli.Output) error {
	v := &certificatesView{Certificates: []certdir.Certificate{}}
	for _, path := range paths {
		found, err := certdir.Files(path)
		if err != nil {
			return exit.Errorf(exit.Usage, "cannot read certificates: %w", err)
		}
		for _, file := range found {
			list, err := certdir.Describe(file, time.Now())
			if err != nil {
				return exit.Errorf(exit.Usage, "%w", err)
			}
			v.Certificates = append(v.Certificates, list...)
		}
	}
	if len(v.Certificates) == 0 {
		return exit.Errorf(exit.NotFound, "no certificates in %s; create them with 'ringmaster certs init'", strings.Join(paths, ", "))
	}
	err := env.Print(out, v, v.text, func() []string {
		var names []string
		for i := range v.Certificates {
			names = append(names, v.Certificates[i].File)
		}
		return slices.Compact(names)
	})
	// A bundle of CAs may have expired ones.
	bad := slices.DeleteFunc(slices.Clone(v.Certificates), func(c certdir.Certificate) bool { return c.CA || c.Problem == "" })
	if len(bad) > 0 && err == nil {
		return exit.Errorf(exit.Check, "%s cannot be used", term.Quantity(len(bad), "certificate"))
	}
	return err
}

func (v *certificatesView) text(p *term.Page) {
	head := []string{"FILE", "SUBJECT", "ROLE", "EXPIRES", "DAYS", "NAMES"}
	if p.Wide {
		head = append(head, "ISSUER")
	}
	var rows [][]string
	for i := range v.Certificates {
		c := &v.Certificates[i]
		role := strings.Join(c.Roles, ",")
		if c.CA {
			role = "CA"
		}
		days := strconv.Itoa(c.DaysLeft)
		if c.DaysLeft < 30 {
			days = p.Paint(term.Yellow, days)
		}
		// The role is in a column of its own.
		subject, _, _ := strings.Cut(c.Subject, ",O=ringmaster:")
		row := []string{c.File, subject, role, c.Expires.Format(time.DateOnly), days, strings.Join(c.Names, ",")}
		if p.Wide {
			row = append(row, c.Issuer)
		}
		rows = append(rows, row)
	}
	p.Table(head, rows)
	for i := range v.Certificates {
		if c := &v.Certificates[i]; c.Problem != "" {
			p.Linef("%s, %s: %s", c.File, c.Subject, c.Problem)
		}
	}
}
