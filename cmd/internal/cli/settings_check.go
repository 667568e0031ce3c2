package cli

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/cmd/configfile"
)

// CheckedFile is a configuration file with its mistakes.
type CheckedFile struct {
	File     string               `json:"file"`
	Settings int                  `json:"settings"`
	Problems []configfile.Problem `json:"problems"`
}

// TreeFunc builds a new tree of commands, whose flags a check may set without affecting the
// running command. validateNode checks the flags of its node command together.
type TreeFunc func() (root *cobra.Command, validateNode func() error)

// CheckSettings checks the names of all settings, each value by itself, and the node's settings
// together.
func CheckSettings(name string, newTree TreeFunc) (*CheckedFile, error) {
	settings, problems, err := readConfigFile(name)
	if err != nil {
		return nil, err
	}
	v := &CheckedFile{File: name, Settings: len(settings), Problems: append([]configfile.Problem{}, problems...)}
	root, _ := newTree()
	known := configurable(root)
	var valid []configfile.Setting
	for _, s := range settings {
		problem := known.check(s.Key)
		if problem == "" && !isEmpty(&s) {
			problem = checkSetting(&s, root)
		}
		if problem != "" {
			v.Problems = append(v.Problems, configfile.Problem{Line: s.Line, Key: s.Key, Text: problem})
			continue
		}
		valid = append(valid, s)
	}
	for range settings {
		at, err := checkTogether(valid, newTree)
		if err == nil {
			break
		}
		v.Problems = append(v.Problems, configfile.Problem{Line: valid[at].Line, Key: valid[at].Key, Text: err.Error()})
		valid = slices.Delete(valid, at, at+1)
	}
	slices.SortStableFunc(v.Problems, func(a, b configfile.Problem) int { return a.Line - b.Line })
	return v, nil
}

// checkSetting sets the flag of a setting, that of 'node' if it has one.
func checkSetting(s *configfile.Setting, root *cobra.Command) string {
	var found *pflag.Flag
	EveryCommand(root, func(c *cobra.Command) {
		for _, flags := range []*pflag.FlagSet{c.Flags(), c.PersistentFlags()} {
			if f := flags.Lookup(s.Key); f != nil && !IsOnlyGiven(f) && (found == nil || c.Name() == "node") {
				found = f
			}
		}
	})
	if err := setFromFile(found, s, func(_, value string) error { return found.Value.Set(value) }); err != nil {
		return err.Error()
	}
	return ""
}

// checkTogether checks the settings of a node. It returns the first error, and the index of
// the setting that the error names.
func checkTogether(settings []configfile.Setting, newTree TreeFunc) (at int, err error) {
	root, validate := newTree()
	c, _, err := root.Find([]string{"node"})
	if err != nil {
		return 0, err
	}
	for _, s := range settings {
		f := c.Flags().Lookup(s.Key)
		if f == nil || isEmpty(&s) {
			continue
		}
		if err := setFromFile(f, &s, c.Flags().Set); err != nil {
			return 0, err
		}
	}
	err = validate()
	if err == nil {
		return 0, nil
	}
	for _, found := range flagInText.FindAllStringSubmatch(err.Error(), -1) {
		at := slices.IndexFunc(settings, func(s configfile.Setting) bool { return s.Key == found[1] })
		if at >= 0 {
			return at, err
		}
	}
	return 0, nil // it concerns settings that are not in the file
}
