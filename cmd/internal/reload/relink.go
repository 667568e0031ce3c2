package reload

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"go/version"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"

	"github.com/ringmaster/ringmaster/internal/files"
)

// Before 'go build' compiles anything, it loads and hashes all 900 packages of a program, which takes a quarter of a
// rebuild. So the watcher asks 'go list' once for the compiled packages. After an edit within existing files, it runs
// the compiler on the affected packages, and then the linker. After any other change, it asks 'go list' again. If a
// step fails, 'go build' takes over, and reports the error.

// harmlessFlags are the flags of the go command that a relink either applies, or that don't affect it.
var harmlessFlags = []string{"buildvcs", "gcflags", "ldflags", "mod", "modcacherw", "p", "tags", "trimpath", "vet"}

// compiled has the packages of a program, each after its imports.
type compiled struct {
	packages []goPackage
	// sources is what they were compiled from.
	sources snapshot
}

// canRelink is limited to Linux, because other systems need other build modes.
func canRelink(flags map[string]string) bool {
	for name := range flags {
		if !slices.Contains(harmlessFlags, name) {
			return false
		}
	}
	forAll := flags["gcflags"] == "" || strings.HasPrefix(flags["gcflags"], "all=")
	return runtime.GOOS == "linux" && forAll && !strings.ContainsAny(flags["gcflags"]+flags["ldflags"], `'"`)
}

// relink brings the executable up to date. Like 'go build', it leaves one that is current untouched.
func (b *builder) relink(ctx context.Context, s *buildSettings, now snapshot, executable string) error {
	next, err := b.recompile(ctx, s, now)
	if next == nil && err == nil {
		next = &compiled{sources: now}
		const fields = "ImportPath,Name,Dir,Export,GoFiles,CgoFiles,SFiles,Imports,ImportMap,EmbedPatterns,EmbedFiles,DefaultGODEBUG,Module"
		next.packages, err = b.list(ctx, s.env, fields, append(s.args(), "-export", "-deps", b.pkg)...)
	}
	if err != nil {
		return err
	}
	b.compiled = next
	b.removeOldArchives()

	main := next.packages[len(next.packages)-1]
	info := debug.BuildInfo{Path: b.pkg, Main: debug.Module{Path: b.module, Version: "(devel)"}}
	marker := strings.Repeat(" ", 16) // the runtime cuts this much from both ends
	config := next.importConfig() + "modinfo " + strconv.Quote(marker+info.String()+marker) + "\n"
	if config == b.linked {
		return nil
	}
	configFile := filepath.Join(b.tempDir(), "importcfg")
	output := filepath.Join(b.tempDir(), "program")
	if err := os.WriteFile(configFile, []byte(config), 0o600); err != nil {
		return err
	}
	args := []string{"tool", "link", "-o", output, "-importcfg", configFile, "-X=runtime.godebugDefault=" + main.DefaultGODEBUG}
	if _, err := b.goCommand(ctx, s.env, slices.Concat(args, strings.Fields(s.flags["ldflags"]), []string{main.Export})...); err != nil {
		return err
	}
	b.linked = config
	return files.Rename(output, executable)
}

// recompile returns nil if the changes need 'go list'.
func (b *builder) recompile(ctx context.Context, s *buildSettings, now snapshot) (*compiled, error) {
	if b.compiled == nil {
		return nil, nil
	}
	next := &compiled{packages: slices.Clone(b.compiled.packages), sources: now}
	stale := map[string]bool{}
	for _, path := range now.changedSince(b.compiled.sources) {
		owner := slices.IndexFunc(next.packages, func(p goPackage) bool {
			return p.Dir == filepath.Dir(path) && slices.Contains(p.GoFiles, filepath.Base(path))
		})
		if _, exists := now[path]; owner < 0 || !exists {
			return nil, nil
		}
		stale[next.packages[owner].ImportPath] = true
	}
	var affected []*goPackage
	for i := range next.packages {
		p := &next.packages[i]
		if !stale[p.ImportPath] && !slices.ContainsFunc(p.Imports, func(i string) bool { return stale[i] }) {
			continue
		}
		if p.Module == nil || p.Module.Path != b.module || len(p.CgoFiles)+len(p.SFiles)+len(p.ImportMap) > 0 || len(p.EmbedPatterns) > 1 ||
			slices.ContainsFunc(p.EmbedFiles, func(name string) bool { return strings.HasSuffix(name, ".go") }) {
			return nil, nil
		}
		stale[p.ImportPath] = true
		affected = append(affected, p)
	}
	for _, p := range affected {
		if err := b.compile(ctx, s, p, next.importConfig()); err != nil {
			return nil, err
		}
	}
	return next, nil
}

// compile sets p.Export to a new archive. Its name is the hash of its content, so an edit without effect needs no link.
func (b *builder) compile(ctx context.Context, s *buildSettings, p *goPackage, importConfig string) error {
	embedded := map[string]string{}
	for _, name := range p.EmbedFiles {
		embedded[name] = filepath.Join(p.Dir, name)
	}
	patterns := map[string][]string{}
	for _, pattern := range p.EmbedPatterns { // at most one, so it has all files
		patterns[pattern] = slices.Sorted(maps.Keys(embedded))
	}
	embedConfig, err := json.Marshal(map[string]any{"Patterns": patterns, "Files": embedded})
	if err != nil {
		return err
	}
	output := filepath.Join(b.tempDir(), "package.a")
	path := p.ImportPath
	if p.Name == "main" {
		path = "main"
	}
	args := []string{"tool", "compile", "-o", output, "-p", path, "-lang", version.Lang("go" + p.Module.GoVersion), "-complete", "-pack"}
	for flag, text := range map[string][]byte{"importcfg": []byte(importConfig), "embedcfg": embedConfig} {
		file := filepath.Join(b.tempDir(), flag)
		if err := os.WriteFile(file, text, 0o600); err != nil {
			return err
		}
		args = append(args, "-"+flag, file)
	}
	args = append(args, strings.Fields(strings.TrimPrefix(s.flags["gcflags"], "all="))...)
	for _, name := range p.GoFiles {
		args = append(args, filepath.Join(p.Dir, name))
	}
	if _, err := b.goCommand(ctx, s.env, args...); err != nil {
		return err
	}
	archive, err := os.ReadFile(output)
	if err != nil {
		return err
	}
	p.Export = filepath.Join(b.work, fmt.Sprintf("%x.a", sha256.Sum256(archive)))
	return files.Rename(output, p.Export)
}

func (b *builder) removeOldArchives() {
	archives, _ := filepath.Glob(filepath.Join(literal(b.work), "*.a"))
	for _, name := range archives {
		if !slices.ContainsFunc(b.compiled.packages, func(p goPackage) bool { return p.Export == name }) {
			_ = os.Remove(name) // at the latest, it goes with the directory
		}
	}
}

func (c *compiled) importConfig() string {
	var text strings.Builder
	for _, p := range c.packages {
		if p.Export != "" {
			fmt.Fprintf(&text, "packagefile %s=%s\n", p.ImportPath, p.Export)
		}
	}
	return text.String()
}
