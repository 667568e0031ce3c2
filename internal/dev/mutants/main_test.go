package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var account = map[string]string{
	"go.mod": "module account\n\ngo 1.27\n",
	"account.go": `package account

var balance, withdrawals = 10, 0

func withdraw(amount int) {
	if amount < 0 || amount > balance {
		return
	}
	balance -= amount
	withdrawals++
}
`,
	"account_test.go": `package account

import "testing"

func TestNothing(t *testing.T) { withdraw(11) }

func TestWithdraw(t *testing.T) {
	withdraw(11)
	withdraw(3)
	if balance != 7 {
		t.Fail()
	}
}
`,
}

func TestListsTheSurvivors(t *testing.T) {
	testkit.Slow(t)
	t.Chdir(t.TempDir())
	for name, text := range account {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	o := options{files: []string{"account.go"}, packages: ".", record: filepath.Join(t.TempDir(), "killed"), budget: time.Minute}
	// Without their test, the record still has the killed mutants.
	for _, step := range []struct{ pattern, ran string }{{".", "1 of 1"}, {"Nothing", "0 of 0"}} {
		o.run = step.pattern
		var out strings.Builder
		if err := run(t.Context(), o, &out); err != nil {
			t.Fatal(err)
		}
		want := "account.go:10: dropped: withdrawals++ (ran " + step.ran + " tests)\n" +
			"account.go:6: always false: amount < 0 (ran 0 of 0 tests)\n" +
			"2 of 5 mutants survive\n"
		if out.String() != want {
			t.Errorf("-run %s prints\n%swant\n%s", step.pattern, &out, want)
		}
	}
}
