package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
)

// switches is added to each changed package. Without MUTANT, it appends the mutants that would make a difference to MUTANTS_REACHED.
const switches = `package %s

import (
	"os"
	"strconv"
	"sync/atomic"
)

var (
	enabledMutant, _ = strconv.Atoi(os.Getenv("MUTANT"))
	mutantLog, _     = os.OpenFile(os.Getenv("MUTANTS_REACHED"), os.O_WRONLY|os.O_APPEND, 0)
	mutantReached    [%d + 1]atomic.Bool
)

func mutantEnabled(id int) bool {
	if enabledMutant == 0 && !mutantReached[id].Load() {
		mutantReached[id].Store(true)
		mutantLog.WriteString(strconv.Itoa(id) + "\n")
	}
	return id == enabledMutant
}

func mutantValue(id int, fixed, value bool) bool {
	if value != fixed && mutantEnabled(id) {
		return fixed
	}
	return value
}
`

// writeOverlay writes the changed files to dir. It returns their mutants, and the file for the go command's -overlay.
func writeOverlay(dir string, files []string) (mutants []mutant, overlay string, err error) {
	sources := map[string]string{}
	packages := map[string]string{}
	for _, name := range files {
		f, err := mutateFile(name, len(mutants)+1)
		if err != nil {
			return nil, "", err
		}
		mutants = append(mutants, f.mutants...)
		sources[name] = f.rewritten()
		packages[filepath.Dir(name)] = f.packageName
	}
	for folder, name := range packages {
		sources[filepath.Join(folder, "mutant_switches.go")] = fmt.Sprintf(switches, name, len(mutants))
	}
	replace := map[string]string{}
	for name, source := range sources {
		replace[name] = filepath.Join(dir, strconv.Itoa(len(replace))+".go")
		if err := os.WriteFile(replace[name], []byte(source), 0o600); err != nil {
			return nil, "", err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return nil, "", err
	}
	overlay = filepath.Join(dir, "overlay.json")
	return mutants, overlay, os.WriteFile(overlay, text, 0o600)
}
