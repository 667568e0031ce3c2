package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/files"
)

// RecipientsFlag has the flags of a command that encrypts backups.
type RecipientsFlag struct {
	keys, files []string
	// given reports whether a flag was set.
	given func(flag string) bool
}

// AddFlags adds --recipient and --recipients-file to a command.
func (r *RecipientsFlag) AddFlags(c *cobra.Command) {
	c.Flags().StringSliceVar(&r.keys, "recipient", nil, "encrypt for this public `key` of age (age1...); repeatable")
	c.Flags().StringSliceVar(&r.files, "recipients-file", nil, "encrypt for the public keys in this `file`, one per line; repeatable")
	r.given = c.Flags().Changed
}

// Keys returns the public keys; none if the backup is not to be encrypted.
func (r *RecipientsFlag) Keys() ([]string, error) {
	// An unset shell variable must not turn encryption off.
	if (r.given("recipient") && len(r.keys) == 0) || (r.given("recipients-file") && len(r.files) == 0) {
		return nil, exit.Errorf(exit.Usage, "--recipient or --recipients-file is empty; leave it out for a backup without encryption")
	}
	keys := slices.Clone(r.keys)
	for _, name := range r.files {
		more, err := readKeys(name)
		if err != nil {
			return nil, exit.Errorf(exit.Usage, "--recipients-file %s: %w", name, err)
		}
		keys = append(keys, more...)
	}
	if err := backups.CheckRecipients(keys); err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	return keys, nil
}

func readKeys(name string) ([]string, error) {
	text, err := files.ReadText(name)
	if err != nil {
		return nil, err
	}
	var keys []string
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			keys = append(keys, line)
		}
	}
	if len(keys) == 0 {
		return nil, errors.New("the file has no key")
	}
	return keys, backups.CheckRecipients(keys)
}
