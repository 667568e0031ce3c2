package rehearsal

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

const secret = "card number 4242"

func key(n int) string { return fmt.Sprintf("%05d", n) }

func value(key string) string { return key + strings.Repeat(secret, int(key[3]-'0')*20) }

// filled returns a table with the even numbers below 1000, mostly in its file.
func filled(t *testing.T) (table *spillTable, keys []string) {
	t.Helper()
	table = newSpillTable(3 * blockBytes)
	t.Cleanup(table.Close)
	for n := 2; n < 1000; n += 2 {
		keys = append(keys, key(n))
		if err := table.Add([]byte(key(n)), []byte(value(key(n)))); err != nil {
			t.Fatal(err)
		}
	}
	if err := table.Seal(); err != nil {
		t.Fatal(err)
	}
	return table, keys
}

func TestScanAndGet(t *testing.T) {
	table, keys := filled(t)
	reader := table.Reader()
	random := rand.New(rand.NewPCG(1, 2))
	for n := range 1002 {
		from := key(n)
		to := key(n + random.IntN(60) - 5)
		reverse := n%3 == 0
		want := slices.DeleteFunc(slices.Clone(keys), func(k string) bool { return k < from || k >= to })
		if reverse {
			slices.Reverse(want)
		}
		want = want[:min(len(want), 20)]
		var got []string
		err := reader.Scan([]byte(from), []byte(to), reverse, func(k, _ []byte) bool {
			got = append(got, string(k))
			return len(got) < 20
		})
		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("from %s to %s, reverse %t: got %v, want %v; error %v", from, to, reverse, got, want, err)
		}
		v, found, err := reader.Get([]byte(from))
		if err != nil || found != slices.Contains(keys, from) || (found && string(v) != value(from)) {
			t.Fatalf("get %s: %.20q, %t, %v", from, v, found, err)
		}
	}
}

func TestFileHasNoPlaintextAndNoName(t *testing.T) {
	watch := testkit.WatchTemp(t)
	filled(t)
	if watch.Refuse(secret) == 0 {
		t.Error("the table has no file")
	}
	if names, _ := os.ReadDir(watch.Dir); len(names) > 0 {
		t.Errorf("the directory has %v", names)
	}
}
