package chaos

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

func TestSignalsOnWindows(t *testing.T) {
	const echoVariable = "CHAOS_TEST_ECHO"
	if os.Getenv(echoVariable) != "" {
		_, _ = io.Copy(os.Stdout, os.Stdin)
		return
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	c.Env = append(os.Environ(), echoVariable+"=1")
	in, err := c.StdinPipe()
	must(err)
	out, err := c.StdoutPipe()
	must(err)
	must(c.Start())
	echo := func() <-chan error {
		done := make(chan error, 1)
		go func() {
			_, sent := in.Write([]byte{1})
			_, received := out.Read(make([]byte, 1))
			done <- errors.Join(sent, received)
		}()
		return done
	}
	must(<-echo())

	must(sendSignal(c.Process, signalPause))
	answer := echo()
	select {
	case err := <-answer:
		t.Fatalf("a paused process has answered: %v", err)
	case <-time.After(time.Second):
	}
	must(sendSignal(c.Process, signalResume))
	must(<-answer)

	must(sendSignal(c.Process, syscall.SIGKILL))
	_ = c.Wait() // it was killed
	if err := sendSignal(c.Process, syscall.SIGKILL); !errors.Is(err, os.ErrProcessDone) {
		t.Errorf("a second kill: %v", err)
	}
}
