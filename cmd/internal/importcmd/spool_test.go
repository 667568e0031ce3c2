package importcmd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

func TestSpoolKeepsLinesEncrypted(t *testing.T) {
	const secret, count = "card number 4242", 1000
	watch := testkit.WatchTemp(t)
	line := func(n int) string { return fmt.Sprint(n, strings.Repeat(secret, 600)) }
	var s spool
	defer s.close()
	for n := range count {
		if err := s.add([]byte(line(n))); err != nil {
			t.Fatal(err)
		}
	}
	if size := watch.Refuse(secret); size < 2*spoolMemory {
		t.Errorf("the file has %d bytes, want two writes", size)
	}
	n := 0
	for got, err := range s.all {
		if err != nil || string(got) != line(n) {
			t.Fatalf("line %d: got %.30q, %v", n, got, err)
		}
		n++
	}
	if n != count {
		t.Errorf("got %d lines, want %d", n, count)
	}
}
