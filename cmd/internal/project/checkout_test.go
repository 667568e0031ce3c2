package project

import (
	"path/filepath"
	"runtime"
	"testing"
)

// A program built with -trimpath finds the checkout that contains it.
func TestProgramInACheckout(t *testing.T) {
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	if got := checkoutAbove(filepath.Join(root, "bin", "ringmaster")); got != root {
		t.Errorf("found %q, want %q", got, root)
	}
	if got := checkoutAbove(filepath.Join(t.TempDir(), "ringmaster")); got != "" {
		t.Errorf("found %q, where there is none", got)
	}
}

// Without -trimpath, the path of this package's source leads to the checkout.
func TestSourceDir(t *testing.T) {
	want, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	if _, file, _, _ := runtime.Caller(0); !filepath.IsAbs(file) {
		want = ""
	}
	if got := sourceDir(); got != want {
		t.Errorf("found %q, want %q", got, want)
	}
}

// A program built with -trimpath, outside of any checkout, names a version that the go command resolves.
func TestVersionWithoutACheckout(t *testing.T) {
	for _, test := range []struct{ version, commit, want string }{
		{"0.3.0-dev", "0123456789ab", "0123456789ab"},
		{"0.3.0-dev", "0123456789ab+changes", "0123456789ab"},
		{"0.3.0", "", "v0.3.0"},
		{"0.3.0-dev", "unknown", "latest"},
		{"0.3.0-dev", "", "latest"},
	} {
		if got := versionQuery(test.version, test.commit); got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}
