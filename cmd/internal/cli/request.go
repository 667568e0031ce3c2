package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"
	"unicode/utf8"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/files"
)

// requestBodyMax limits a request from a file or stdin. It is above the limit of any node.
const requestBodyMax = 64 << 20

// RequestBody returns the request of an argument: JSON, @FILE, or - for standard input.
func (env *Env) RequestBody(arg string) (string, error) {
	in := env.In
	switch name, isFile := strings.CutPrefix(arg, "@"); {
	case isFile:
		f, err := os.Open(name)
		if err != nil {
			return "", exit.Errorf(exit.Usage, "cannot read the request: %w", err)
		}
		defer f.Close()
		in = f
	case arg != "-":
		return arg, checkTyped(arg)
	}
	text, err := io.ReadAll(io.LimitReader(files.Text(in), requestBodyMax))
	switch {
	case err != nil:
		return "", exit.Errorf(exit.Usage, "cannot read the request: %w", err)
	case len(bytes.TrimSpace(text)) == 0:
		return "", exit.Errorf(exit.Usage, "%s is empty; use {} for a request without fields", arg)
	case !utf8.Valid(text):
		return "", exit.Errorf(exit.Usage, "%s is not UTF-8", arg)
	}
	if err := checkJSON(text); err != nil {
		return "", exit.Errorf(exit.Usage, "%s is not JSON: %w", arg, err)
	}
	return string(text), nil
}

// checkJSON returns a syntax error with its line.
func checkJSON(text []byte) error {
	err := json.Unmarshal(text, new(any))
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		before := text[:min(int(syntax.Offset), len(text))]
		return fmt.Errorf("line %d: %w", 1+bytes.Count(before, []byte("\n")), err)
	}
	return err
}

// checkTyped explains a request on the command line that is not JSON. Usually the shell has
// removed its quotes.
func checkTyped(request string) error {
	err := checkJSON([]byte(request))
	if err == nil || strings.TrimSpace(request) == "" {
		return nil
	}
	return exit.Errorf(exit.Usage, "the request is not JSON: %w\n  got: %s\n  use: %s\n  or put it into a file and use @FILE",
		err, request, quotedJSON)
}

// quotedJSON shows how to quote a request on this system.
var quotedJSON = func() string {
	if runtime.GOOS == "windows" {
		return `"{\"name\":1}"; cmd.exe and PowerShell remove other quotes`
	}
	return `'{"name":1}' in single quotes; the shell removes other quotes`
}()
