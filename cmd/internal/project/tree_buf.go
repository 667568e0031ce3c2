package project

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/yamlfile"
)

var bufNames = []string{"buf.yaml", "buf.work.yaml", "buf.gen.yaml"}

// bufConfigs is what the files of buf say about a project, in versions v1 and v2.
type bufConfigs struct {
	// modules maps the directory of each module to its name, which may be empty.
	modules  map[string]string
	excluded []string
	// managed maps the directory of a configuration file to its rules for managed mode.
	managed map[string][]bufRule
}

// bufFile combines the fields of buf.yaml, buf.work.yaml and buf.gen.yaml.
type bufFile struct {
	Name        string
	Directories []string
	Build       struct{ Excludes []string }
	Modules     []struct {
		Path, Name string
		Excludes   []string
	}
	Inputs  []struct{ Directory string }
	Managed struct {
		Enabled bool
		Prefix  struct {
			Default  string
			Except   []string
			Override map[string]string
		} `yaml:"go_package_prefix"`
		Disable []bufRule
		// Override is a map in v1, and a list in v2.
		Override yaml.Node
	}

	location string
	// rules lists the rules of managed mode, if that mode is enabled.
	rules []bufRule
}

// A bufRule sets or disables an option for the files of a module or path. The last match wins.
type bufRule struct {
	FileOption          string `yaml:"file_option"`
	FieldOption         string `yaml:"field_option"`
	Module, Path, Field string
	Value               string
	disables            bool
}

const goPackageOption, prefixOption = "go_package", "go_package_prefix"

// bufFilesAbove returns where buf's files may be in top, and between it and the roots.
func bufFilesAbove(roots []string, top string) (locations []string) {
	for _, dir := range roots {
		for dir != top && isBelow(top, dir) {
			dir = filepath.Dir(dir)
			for _, name := range bufNames {
				locations = append(locations, filepath.Join(dir, name))
			}
		}
	}
	return locations
}

// readBufFiles parses the given files that exist and configure buf.
func readBufFiles(locations []string) (parsed []*bufFile, err error) {
	for _, location := range locations {
		if !slices.Contains(bufNames, filepath.Base(location)) {
			continue
		}
		f := &bufFile{location: location}
		text, err := files.ReadText(location)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			_, err = yamlfile.Schema{Foreign: true}.Decode(text, f)
		}
		if err == nil && f.Managed.Enabled {
			f.rules, err = f.decodeRules()
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", Shown(location), err)
		}
		parsed = append(parsed, f)
	}
	return parsed, nil
}

func mergeBufFiles(parsed []*bufFile) bufConfigs {
	b := bufConfigs{modules: map[string]string{}, managed: map[string][]bufRule{}}
	for _, f := range parsed {
		b.add(f)
	}
	return b
}

func (b *bufConfigs) add(f *bufFile) {
	dir := filepath.Dir(f.location)
	module := func(name, below string, excludes []string) {
		if at := filepath.Join(dir, filepath.FromSlash(below)); b.modules[at] == "" {
			b.modules[at] = name
		}
		for _, excluded := range excludes {
			b.excluded = append(b.excluded, filepath.Join(dir, filepath.FromSlash(excluded)))
		}
	}
	if filepath.Base(f.location) == "buf.yaml" && len(f.Modules) == 0 {
		module(f.Name, ".", f.Build.Excludes)
	}
	for _, m := range f.Modules {
		module(m.Name, m.Path, m.Excludes)
	}
	for _, below := range f.Directories {
		module("", below, nil)
	}
	for _, input := range f.Inputs {
		if input.Directory != "" {
			module("", input.Directory, nil)
		}
	}
	if f.Managed.Enabled {
		b.managed[dir] = f.rules
	}
}

// decodeRules returns the rules of managed mode in the form of v2.
func (f *bufFile) decodeRules() (rules []bufRule, err error) {
	m := &f.Managed
	if m.Override.Kind == yaml.SequenceNode {
		err = m.Override.Decode(&rules)
	} else {
		rules = append(rules, bufRule{FileOption: prefixOption, Value: m.Prefix.Default})
		for module, prefix := range m.Prefix.Override {
			rules = append(rules, bufRule{FileOption: prefixOption, Module: module, Value: prefix})
		}
		var options map[string]map[string]string
		if !m.Override.IsZero() {
			err = m.Override.Decode(&options)
		}
		for name, value := range options["GO_PACKAGE"] {
			rules = append(rules, bufRule{FileOption: goPackageOption, Path: name, Value: value})
		}
	}
	for _, module := range m.Prefix.Except {
		rules = append(rules, bufRule{Module: module, disables: true})
	}
	for _, rule := range m.Disable {
		rule.disables = true
		rules = append(rules, rule)
	}
	return rules, err
}

// versioned matches the last two parts of a proto package such as acme.shop.v1 or shop.v2beta1.
var versioned = regexp.MustCompile(`(\w+)\.(v[1-9]\d*(?:test\w*|(?:p[1-9]\d*)?(?:alpha|beta)\d*)?)$`)

// moduleOf returns the directory of the module that contains a file; empty if there is none.
func (b *bufConfigs) moduleOf(location string) string {
	return innermost(slices.Collect(maps.Keys(b.modules)), location)
}

// goPackage returns the go_package that managed mode gives a file; empty if it gives none.
func (b *bufConfigs) goPackage(f *file) (goPackage string) {
	dir := b.moduleOf(f.path)
	managedFrom := innermost(slices.Collect(maps.Keys(b.managed)), f.path)
	module := b.modules[dir]
	name := cmp.Or(relative(dir, f.path), f.nameInRoot, relative(managedFrom, f.path))
	for _, rule := range b.managed[managedFrom] {
		option := strings.ToLower(rule.FileOption)
		switch {
		case rule.FieldOption != "" || rule.Field != "" || (rule.Module != "" && rule.Module != module):
		case rule.Path != "" && !isBelow(rule.Path, name):
		case rule.disables && slices.Contains([]string{"", goPackageOption, prefixOption}, option):
			return ""
		case option == goPackageOption:
			goPackage = rule.Value
		case option == prefixOption && rule.Value != "":
			goPackage = path.Join(rule.Value, path.Dir(name))
			if parts := versioned.FindStringSubmatch(f.pkg); parts != nil {
				goPackage += ";" + parts[1] + parts[2]
			}
		}
	}
	return goPackage
}
