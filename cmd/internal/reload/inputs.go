package reload

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// inputs are the local files of a build according to the go command, whatever their names and places.
type inputs struct {
	// packages are directories, and files describe modules.
	packages, files []string
	embeds          []embedPattern
}

// embedPattern is a pattern of go:embed as an absolute path. all is set if it had the prefix "all:".
type embedPattern struct {
	glob string
	all  bool
}

// inputsOf returns the inputs of the packages in local modules.
func inputsOf(packages []goPackage) (in inputs) {
	goMods := map[string]string{} // by the path of the module
	var missing []string
	for _, p := range packages {
		switch {
		case p.Standard:
		case p.Module == nil:
			missing = append(missing, p.ImportPath)
		case cmp.Or(p.Module.Replace, p.Module).Version == "":
			goMods[p.Module.Path] = cmp.Or(p.Module.Replace, p.Module).GoMod
			in.packages = append(in.packages, p.Dir)
			for _, pattern := range p.EmbedPatterns {
				glob, all := strings.CutPrefix(pattern, "all:")
				in.embeds = append(in.embeds, embedPattern{filepath.Join(literal(p.Dir), glob), all})
			}
		}
	}
	for module, goMod := range goMods {
		in.files = append(in.files, goMod)
		// A generator may create a package after its import was saved.
		for _, path := range missing {
			if dir, ok := strings.CutPrefix(path, module+"/"); ok {
				in.packages = append(in.packages, filepath.Join(filepath.Dir(goMod), dir))
			}
		}
	}
	return in
}

func (in *inputs) scan() snapshot {
	found := snapshot{}
	for _, file := range in.files {
		found.add(file)
	}
	for _, dir := range in.packages {
		entries, _ := os.ReadDir(dir)
		for _, entry := range entries {
			if isSource(entry) {
				found.add(filepath.Join(dir, entry.Name()))
			}
		}
	}
	for _, pattern := range in.embeds {
		matches, _ := filepath.Glob(pattern.glob)
		for _, match := range matches {
			found.addEmbedded(match, pattern.all)
		}
	}
	return found
}

// addEmbedded follows the rule of go:embed: a match counts whatever its name, and hidden files below it only with "all:".
func (s snapshot) addEmbedded(match string, all bool) {
	_ = filepath.WalkDir(match, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return nil
		}
		omitted := path != match && !all && strings.ContainsAny(d.Name()[:1], "._")
		switch {
		case omitted && d.IsDir():
			return fs.SkipDir
		case !omitted && !d.IsDir():
			s.add(path)
		}
		return nil
	})
}
