package chaos

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"testing"
	"time"
)

func TestChildDiesWithItsParent(t *testing.T) {
	const asParent = "CHAOS_TEST_PARENT"
	if os.Getenv(asParent) != "" {
		child := exec.CommandContext(t.Context(), "sleep", "120")
		child.Stdout = os.Stdout
		ended, err := startChild(child)
		fmt.Println(err)
		<-ended
		return
	}
	output, input, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer output.Close()
	parent := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	parent.Env = append(os.Environ(), asParent+"=1")
	parent.Stdout = input
	if err := parent.Start(); err != nil {
		t.Fatal(err)
	}
	input.Close()
	if err := output.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(output).ReadString('\n'); line != "<nil>\n" {
		t.Fatalf("the parent printed %q: %v", line, err)
	}
	if err := parent.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = parent.Wait() // it was killed
	if _, err := io.Copy(io.Discard, output); err != nil {
		t.Errorf("the child still has its output open: %v", err)
	}
}
