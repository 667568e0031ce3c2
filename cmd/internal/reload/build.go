package reload

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/scaffold"
)

// fastTags leave out the other commands, and the debug pages of grpc-go if the user imports it. Both execute templates, so
// the linker would have to keep every exported method. The last tag replaces Pebble's C zstd, which the store never uses.
var fastTags = []string{"ringmaster_watch", "grpcnotrace", "pebblegozstd"}

// notOwn are the paths of watchers that don't name the program to build: the stock one, and that of 'go run main.go'.
var notOwn = []string{scaffold.Ringmaster + "/cmd/ringmaster", "command-line-arguments"}

// builder runs the go command for one program.
type builder struct {
	*Config
	// root is the directory of the module, and pkg the import path of the program.
	root, module, pkg string
	// workspace is the path of go.work, "off" or empty.
	workspace string
	// prefix lists the arguments that lead to cmd.Run.
	prefix []string
	// fresh is set while the watcher itself may be a build of the current sources.
	fresh bool
	// flags are the user's flags of 'go build', by name.
	flags map[string]string
	// needsCgo is set if the user's own dependencies have C code.
	needsCgo bool
	// work is the directory for the executable and the temporary data.
	work string
	// compiled is nil until a relink has listed the packages. linked describes the executable that a relink has made.
	compiled *compiled
	linked   string
}

func newBuilder(ctx context.Context, cfg *Config) (b *builder, err error) {
	b = &builder{Config: cfg, flags: map[string]string{}}
	b.root, b.module, err = scaffold.FindModule(".")
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	if b.module == "" {
		return nil, exit.Errorf(exit.Usage,
			"--watch builds your project, but this directory is not in a Go module; change to your project, or run 'ringmaster new NAME'")
	}
	if _, err := exec.LookPath("go"); err != nil {
		return nil, exit.Errorf(exit.Usage, "--watch needs the go command; install Go, and add it to PATH")
	}
	env, err := b.goCommand(ctx, nil, "env", "GOWORK", "GOFLAGS")
	if err != nil {
		return nil, err
	}
	workspace, goflags, _ := strings.Cut(string(env), "\n")
	b.workspace = workspace
	for _, flag := range flagPattern.FindAllStringSubmatch(goflags, -1) {
		name, value, _ := strings.Cut(strings.TrimLeft(flag[1]+flag[2]+flag[3], "-"), "=")
		b.flags[name] = value
	}
	watcher := ""
	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Path == b.module {
		if !slices.Contains(notOwn, info.Path) {
			b.adopt(info)
			return b, nil
		}
		watcher = info.Path
	}
	b.pkg, err = b.findProgram(ctx, watcher)
	return b, err
}

// flagPattern matches a flag in GOFLAGS, which may be quoted.
var flagPattern = regexp.MustCompile(`'([^']*)'|"([^"]*)"|(\S+)`)

// adopt builds the watcher's own program, with its flags.
func (b *builder) adopt(info *debug.BuildInfo) {
	b.pkg, b.prefix, b.fresh = info.Path, b.Program.Prefix, true
	for _, s := range info.Settings {
		if slices.Contains([]string{"-tags", "-gcflags", "-ldflags", "-race"}, s.Key) {
			b.flags[s.Key[1:]] = s.Value
		}
	}
}

func (b *builder) tempDir() string { return filepath.Join(b.work, "tmp") }

// build returns the path of an executable of the sources, whose state is now.
func (b *builder) build(ctx context.Context, now snapshot) (string, error) {
	executable := filepath.Join(b.work, "bin", path.Base(b.pkg))
	if runtime.GOOS == "windows" {
		executable += ".exe"
	}
	defer func() { _ = os.RemoveAll(b.tempDir()) }() // a canceled build leaves its files
	if err := errors.Join(os.MkdirAll(b.tempDir(), 0o700), os.MkdirAll(filepath.Dir(executable), 0o700)); err != nil {
		return "", err
	}
	s := b.settings()
	if canRelink(s.flags) {
		if err := b.relink(ctx, s, now, executable); err == nil || ctx.Err() != nil {
			return executable, err
		}
	}
	_, err := b.goCommand(ctx, s.env, slices.Concat([]string{"build", "-o", executable}, s.args(), []string{b.pkg})...)
	if err == nil || ctx.Err() != nil {
		b.compiled, b.linked = nil, "" // the executable may be new, and the packages may be why the relink has failed
	}
	return executable, err
}

// buildSettings has the flags of a build by name, and its variables.
type buildSettings struct {
	flags map[string]string
	env   []string
}

// args returns the flags that may differ from those in GOFLAGS.
func (s *buildSettings) args() []string {
	args := []string{"-buildvcs=false", "-pgo=off"}
	for _, name := range []string{"gcflags", "ldflags", "race", "tags"} {
		if value := s.flags[name]; value != "" {
			args = append(args, "-"+name+"="+value)
		}
	}
	return args
}

// settings gives the linker, which takes most of a reload's time, as little as possible: no C code, no debug
// information, and no unused code. A user who sets -gcflags or -race gets the packages of 'go build' instead, and so
// shares its cache.
func (b *builder) settings() *buildSettings {
	set := maps.Clone(b.flags)
	env := []string{"GOTMPDIR=" + b.tempDir()}
	_, own := set["gcflags"]
	_, race := set["race"]
	switch {
	case own || race:
	case b.Debug:
		set["gcflags"] = b.module + "/...=-N -l"
	default:
		set["gcflags"] = "all=-l -dwarf=false"
		set["ldflags"] = strings.TrimSpace(set["ldflags"] + " -s -w")
		set["tags"] = strings.Trim(set["tags"]+","+strings.Join(fastTags, ","), ",")
		if !b.needsCgo && os.Getenv("CGO_ENABLED") == "" {
			env = append(env, "CGO_ENABLED=0")
		}
	}
	if os.Getenv("GOGC") == "" {
		env = append(env, "GOGC=400") // the tools are short-lived, so they can trade memory for time
	}
	return &buildSettings{set, env}
}

// goCommand returns the output of the go command. Its error has the command's messages.
func (b *builder) goCommand(ctx context.Context, env []string, args ...string) ([]byte, error) {
	var out, messages bytes.Buffer
	c := exec.CommandContext(ctx, "go", args...)
	c.Env = append(os.Environ(), env...)
	c.Stdout, c.Stderr, c.WaitDelay = &out, &messages, time.Second
	cancelWithTools(c)
	exited, err := start(c)
	if err != nil {
		return nil, err
	}
	<-exited
	switch {
	case c.ProcessState.Success():
		return out.Bytes(), nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case messages.Len() == 0:
		return nil, errors.New("go " + args[0] + " failed: " + c.ProcessState.String())
	}
	return nil, fmt.Errorf("go %s failed:\n%s", args[0], messages.Bytes())
}
