package importcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
)

// journalExtension turns the name of an input file into the name of its journal's directory.
const journalExtension = ".import"

// An input is the file or stream of an import. It names the files that belong to it.
type input struct {
	file *os.File
	// section is a regular file, which can be read several times; nil for a stream.
	section *io.SectionReader
	// sample is the start of a stream, sampleEnd the error that follows it in a survey, and stream the rest.
	sample    []byte
	sampleEnd error
	stream    io.Reader
	// name is for messages. path is the file's path without .gz, or "stdin" for any stream.
	name, path string
	// journal is the flag of that name.
	journal string
	// size is 0 for a stream.
	size int64
	// read counts the bytes that the import has read.
	read *atomic.Int64
}

func openInput(env *cli.Env, o *options) (*input, error) {
	in := &input{stream: env.In, name: "standard input", path: "stdin", journal: o.journal}
	if o.file == "-" {
		if f, ok := env.In.(*os.File); ok {
			in.useSection(f)
		}
		return in, nil
	}
	info, err := os.Stat(o.file)
	switch {
	case errors.Is(err, fs.ErrNotExist) && o.kind != "":
		return nil, exit.Errorf(exit.Usage, "%w; the file comes first: ringmaster import FILE KIND METHOD", err)
	case err == nil && info.IsDir():
		return nil, exit.Errorf(exit.Usage, "%s is a directory; import one file at a time", o.file)
	case err == nil:
		in.file, err = os.Open(o.file)
	}
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	in.stream, in.name = in.file, o.file
	in.useSection(in.file)
	if info.Mode().IsRegular() && !strings.HasPrefix(o.file, "/dev/fd/") && o.file != "/dev/stdin" {
		in.path = strings.TrimSuffix(o.file, ".gz")
	}
	return in, nil
}

// useSection makes the rest of a regular file the input. Rows that are appended during the import
// are left to the next run, whose survey sees them.
func (in *input) useSection(f *os.File) {
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return
	}
	if at, err := f.Seek(0, io.SeekCurrent); err == nil && at < info.Size() {
		in.size = info.Size() - at
		in.section = io.NewSectionReader(f, at, in.size)
	}
}

func (in *input) close() { in.file.Close() }

// invalid reports a mistake in the file.
func (in *input) invalid(err error) error {
	if err == nil || errors.Is(err, io.EOF) {
		return err
	}
	return exit.Errorf(exit.Usage, "%s: %w", in.name, err)
}

func (in *input) journalDir() string { return cmp.Or(in.journal, in.path+journalExtension) }

var badSuffix = regexp.MustCompile(`\.bad(-\d+)?$`)

// badFile returns a name for the bad rows, relative to the journal's directory. No file has had that
// name, so it replaces none that the user is fixing, and has no journal.
func (in *input) badFile(extension string) string {
	base := filepath.Base(in.path)
	base = badSuffix.ReplaceAllString(strings.TrimSuffix(base, filepath.Ext(base)), "") + ".bad"
	if in.journal == "" {
		base = filepath.Join("..", base)
	}
	for name, n := base+extension, 2; ; n++ {
		if path := filepath.Join(in.journalDir(), name); !exists(path) && !exists(path+journalExtension) {
			return name
		}
		name = fmt.Sprintf("%s-%d%s", base, n, extension)
	}
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
