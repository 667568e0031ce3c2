package operatecmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/internal/backups"
)

func backupKeygenCommand(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "keygen FILE",
		Short: "Create a key pair to encrypt backups with",
		Long: `Writes a secret key to FILE, for --identity-file, and its public key to
FILE.pub, for --recipients-file. It also prints the public key, for
--recipient. Keys from age-keygen work too.

Only the public key is needed to write backups. Keep the secret key neither on
the nodes nor where the backups are stored, so that someone who breaks in
there can't decrypt the backups. Don't lose the secret key: without it, nobody
can restore them.`,
		Example: "  ringmaster backup keygen backup.key",
		Args:    cli.Between(1, 1, "one file"),
		RunE: func(_ *cobra.Command, args []string) error {
			identity, recipient, err := backups.NewKey()
			if err != nil {
				return err
			}
			if err := writeKey(args[0], identity, 0o600); err != nil {
				return err
			}
			if err := writeKey(args[0]+".pub", recipient+"\n", 0o644); err != nil {
				return errors.Join(err, os.Remove(args[0]))
			}
			env.Say("wrote the secret key to %s and the public key to %[1]s.pub", args[0])
			p := env.Page()
			p.Data(recipient)
			return env.Write(p)
		},
	}
}

// writeKey never replaces a file: older backups need their key.
func writeKey(name, text string, mode fs.FileMode) error {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s already exists, and backups may need it; choose another name", name)
	} else if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(name))
	}
	return nil
}
