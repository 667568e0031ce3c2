//go:build unix

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// The commands of the README run as one script. Its last block is repeated until it prints the text that follows it.
func TestREADME(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	var blocks []string
	for _, block := range regexp.MustCompile("(?s)```(?:sh|text)\n(.*?)```").FindAllSubmatch(page, -1) {
		blocks = append(blocks, string(block[1]))
	}
	setup := strings.Join(blocks[:len(blocks)-2], "")
	query, want := blocks[len(blocks)-2], blocks[len(blocks)-1]

	s := newSite(t)
	c := s.startCluster(1, 4)
	if err := os.CopyFS(filepath.Join(s.dir, "testdata"), os.DirFS("testdata")); err != nil {
		t.Fatal(err)
	}
	adapter, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	bash := func(script string) *exec.Cmd {
		script = strings.NewReplacer("127.0.0.1:7450", s.endpoint, "go run .", asAdapter+"=1 "+adapter).Replace(script)
		command := exec.Command("bash", "-ec", script)
		command.Dir = s.dir
		command.Env = append(s.env, "RINGMASTER_ADDR="+c.addresses[0], "PATH="+programDir+":"+os.Getenv("PATH"))
		return command
	}
	script := bash("exec >setup.log 2>&1\n" + setup)
	script.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // the adapter stays in this group
	if err := script.Start(); err != nil {
		t.Fatal(err)
	}
	defer syscall.Kill(-script.Process.Pid, syscall.SIGKILL)
	if err := script.Wait(); err != nil {
		log, _ := os.ReadFile(filepath.Join(s.dir, "setup.log"))
		t.Fatalf("%v:\n%s", err, log)
	}
	eventually(t, func() error {
		got, _ := bash(query).CombinedOutput()
		if !slices.Equal(strings.Fields(string(got)), strings.Fields(want)) {
			return fmt.Errorf("the query printed\n%s\nwant\n%s", got, want)
		}
		return nil
	})
}
