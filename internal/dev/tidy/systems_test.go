package tidy

import (
	"os"
	"testing"

	loader "golang.org/x/tools/go/packages"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// All packages, tests and dependencies pass the type checker on the other systems of a release.
// 'make builds' also compiles and links the program, which takes minutes.
func TestOtherSystems(t *testing.T) {
	testkit.Slow(t)
	for system, arch := range map[string]string{"darwin": "arm64", "windows": "amd64"} {
		t.Run(system, func(t *testing.T) {
			all, err := loader.Load(&loader.Config{
				Context: t.Context(),
				Mode:    loader.NeedName | loader.NeedImports | loader.NeedDeps | loader.NeedTypes | loader.NeedSyntax | loader.NeedModule,
				Tests:   true,
				Dir:     testkit.Root,
				Env:     append(os.Environ(), "GOOS="+system, "GOARCH="+arch, "CGO_ENABLED=0"),
			}, "./...")
			if err != nil || len(all) == 0 {
				t.Fatalf("loaded %d packages: %v", len(all), err)
			}
			for p := range loader.Postorder(all) {
				for _, err := range p.Errors {
					t.Error(err)
				}
			}
		})
	}
}
