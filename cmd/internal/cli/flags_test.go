package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"
)

// flagValues are those of one flag of each type.
type flagValues struct {
	Addrs, Join, List    []string
	Listen               string
	Timeout, Offset      time.Duration
	KeepLog, Rate, Count int
	Weight               uint32
	Share                float64
	Dir, Zone, Prefix    string
	Dirs                 []string
}

type notation struct {
	args  string // separated by |
	want  func(*flagValues)
	fails string
}

func notations(home string) []notation {
	return []notation{
		{args: "", want: func(*flagValues) {}},
		{args: "--addr| n1:1, http://n2:2|--addr|n3:3", want: func(v *flagValues) { v.Addrs = []string{"n1:1", "n2:2", "n3:3"} }},
		{args: "--join|n1:1 n2:2", want: func(v *flagValues) { v.Join = []string{"n1:1", "n2:2"} }},
		{args: "--join|n1:99999", fails: "1 to 65535"},
		{args: "--listen| http://localhost:7420/ ", want: func(v *flagValues) { v.Listen = "localhost:7420" }},
		{args: "--join|${SEED}:7422", fails: "${SEED} was not expanded"},
		{args: "--listen|$POD_IP:7420", fails: "$POD_IP was not expanded"},
		{args: "--data-dir|/data/{{ name }}", fails: "{{ name }} was not expanded"},
		{args: "--listen|[fe80::1%eth0]:1", want: func(v *flagValues) { v.Listen = "[fe80::1%eth0]:1" }},
		{args: "--listen|*:7420", fails: "write :7420"},
		{args: "--listen|:0", want: func(v *flagValues) { v.Listen = ":0" }},
		{args: "--list|a, b ,,c", want: func(v *flagValues) { v.List = []string{"a", "b", "c"} }},
		{args: "--timeout|1m 30s", want: func(v *flagValues) { v.Timeout = 90 * time.Second }},
		{args: "--timeout|2d", want: func(v *flagValues) { v.Timeout = 48 * time.Hour }},
		{args: "--timeout|0.5d1h", want: func(v *flagValues) { v.Timeout = 13 * time.Hour }},
		{args: "--timeout|0", want: func(v *flagValues) { v.Timeout = 0 }},
		{args: "--timeout|500", fails: "500ms or 500s"},
		{args: "--timeout|-5s", fails: "below zero"},
		{args: "--timeout|soon", fails: "300ms"},
		{args: "--offset|-5s", want: func(v *flagValues) { v.Offset = -5 * time.Second }},
		{args: "--keep-log|64", want: func(v *flagValues) { v.KeepLog = 64 << 20 }},
		{args: "--keep-log|1_000", want: func(v *flagValues) { v.KeepLog = 1000 << 20 }},
		{args: "--keep-log|1GiB", want: func(v *flagValues) { v.KeepLog = 1024 << 20 }},
		{args: "--keep-log|1GB", want: func(v *flagValues) { v.KeepLog = 954 << 20 }}, // 10^9 bytes, rounded up
		{args: "--keep-log|1.5 gib", want: func(v *flagValues) { v.KeepLog = 1536 << 20 }},
		{args: "--keep-log|10m", want: func(v *flagValues) { v.KeepLog = 10 << 20 }},
		{args: "--keep-log|1kb", want: func(v *flagValues) { v.KeepLog = 1 << 20 }},
		{args: "--keep-log|010", want: func(v *flagValues) { v.KeepLog = 10 << 20 }},
		{args: "--keep-log|0.5GiB", want: func(v *flagValues) { v.KeepLog = 512 << 20 }},
		{args: "--rate|100KiB/s", want: func(v *flagValues) { v.Rate = 100 << 10 }},
		{args: "--rate|010", want: func(v *flagValues) { v.Rate = 10 << 20 }},
		{args: "--rate|0.5", want: func(v *flagValues) { v.Rate = 1 << 19 }},
		{args: "--rate|100Mbit", fails: "not a size"},
		{args: "--count|064", want: func(v *flagValues) { v.Count = 64 }},
		{args: "--count|-09", want: func(v *flagValues) { v.Count = -9 }},
		{args: "--count|00", want: func(*flagValues) {}},
		{args: "--count|64.0", want: func(v *flagValues) { v.Count = 64 }},
		{args: "--count|0x10", want: func(v *flagValues) { v.Count = 16 }},
		{args: `--count|"1_000" `, want: func(v *flagValues) { v.Count = 1000 }},
		{args: "--count|1.000", fails: "not a whole number"},
		{args: "--count|99999999999999999999", fails: "out of range"},
		{args: "--weight|-99999999999999999999", fails: "out of range"},
		{args: "--weight|-1", fails: "out of range"},
		{args: "--weight|5000000000", fails: "out of range"},
		{args: "--split-size|0GiB", fails: "above 0; the default is 1024"},
		{args: "--weight|0", fails: "above 0; the default is 1"},
		{args: "--share|7 %", want: func(v *flagValues) { v.Share = 0.07 }},
		{args: "--share|0,5", fails: "0.25"},
		{args: "--share|NaN", fails: "not a number"},
		{args: "--list|a\nb\r\n", want: func(v *flagValues) { v.List = []string{"a", "b"} }},
		{args: "--data-dir|~/data", want: func(v *flagValues) { v.Dir = filepath.Join(home, "data") }},
		{args: "--data-dir|~/old", want: func(v *flagValues) { v.Dir = "." + string(filepath.Separator) + "~/old" }},
		{args: `--data-dir|"my data"`, want: func(v *flagValues) { v.Dir = "my data" }},
		{args: "--data-dir|a$b/~c #1", want: func(v *flagValues) { v.Dir = "a$b/~c #1" }},
		{args: "--data-dir|~alice/data", fails: "only ~/"},
		{args: "--data-dir|$HOME/data", fails: "$HOME was not expanded"},
		{args: "--data-dir|/data/n${N}", fails: "${N} was not expanded"},
		{args: `--data-dir|%APPDATA%\data`, fails: "not expanded"},
		{args: "--data-dir|C:\temp", fails: "control character"},
		{args: "--other-dir|~/a,b", want: func(v *flagValues) { v.Dirs = []string{filepath.Join(home, "a"), "b"} }},
		{args: "--zone|'a'", want: func(v *flagValues) { v.Zone = "a" }},
		{args: "--zone|$(ZONE)", fails: "not expanded"},
		{args: "--zone|a # first rack", fails: "comment"},
		{args: `--prefix|"~$a"`, want: func(v *flagValues) { v.Prefix = `"~$a"` }},
		{args: "--keep-log|-1", fails: "1GiB"},
		{args: "--keep-log|1PB", fails: "1GiB"},
		{args: "--keep-log|999999999999TB", fails: "too large"},
	}
}

func TestFlagNotations(t *testing.T) {
	defaults := func() flagValues {
		return flagValues{Addrs: []string{"localhost:7420"}, Timeout: time.Second, Weight: 1}
	}
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("USERPROFILE", home)
	t.Chdir(t.TempDir())
	if err := os.MkdirAll("~/old", 0o700); err != nil {
		t.Fatal(err)
	}
	for _, test := range notations(home) {
		t.Run(test.args, func(t *testing.T) {
			got := defaults()
			c := &cobra.Command{Use: "x"}
			f := c.Flags()
			f.Var(AddressesFlag(&got.Addrs, nil), "addr", "")
			f.Var(AddressesFlag(&got.Join, nil), "join", "")
			f.Var(ListenFlag(&got.Listen), "listen", "")
			f.StringSliceVar(&got.List, "list", nil, "")
			f.DurationVar(&got.Timeout, "timeout", time.Second, "")
			f.DurationVar(&got.Offset, "offset", 0, "")
			MayBeNegative(f, "offset")
			f.Var(SizeFlag(&got.KeepLog, 1<<20), "keep-log", "")
			f.Var(SizeFlag(new(1<<30), 1<<20), "split-size", "")
			f.Var(RateFlag(&got.Rate), "rate", "")
			f.IntVar(&got.Count, "count", 0, "")
			f.Uint32Var(&got.Weight, "weight", 1, "")
			f.Float64Var(&got.Share, "share", 0, "")
			f.StringVar(&got.Dir, "data-dir", "", "")
			f.StringSliceVar(&got.Dirs, "other-dir", nil, "")
			f.StringVar(&got.Zone, "zone", "", "")
			f.StringVar(&got.Prefix, "prefix", "", "")
			NonZero(f, "split-size")
			NonZero(f, "weight")
			TakesName(f, "zone")
			MakeLenient(c)
			var args []string
			if test.args != "" {
				args = strings.Split(test.args, "|")
			}
			err := c.ParseFlags(args)
			if test.fails != "" {
				if err == nil || !strings.Contains(err.Error(), test.fails) {
					t.Errorf("got %v, want an error with %q", err, test.fails)
				}
				return
			}
			want := defaults()
			test.want(&want)
			if diff := cmp.Diff(want, got); diff != "" || err != nil {
				t.Errorf("error %v; (-want +got):\n%s", err, diff)
			}
		})
	}
}
