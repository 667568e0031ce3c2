package tidy

import (
	"os"
	"testing"

	loader "golang.org/x/tools/go/packages"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// The program and its dependencies pass the type checker on the other systems of a release.
// 'make builds' also compiles and links them, which takes minutes.
func TestOtherSystems(t *testing.T) {
	testkit.Slow(t)
	for system, arch := range map[string]string{"darwin": "arm64", "windows": "amd64"} {
		t.Run(system, func(t *testing.T) {
			program, err := loader.Load(&loader.Config{
				Context: t.Context(),
				Mode:    loader.NeedName | loader.NeedImports | loader.NeedDeps | loader.NeedTypes | loader.NeedSyntax | loader.NeedModule,
				Dir:     testkit.Root,
				Env:     append(os.Environ(), "GOOS="+system, "GOARCH="+arch, "CGO_ENABLED=0"),
			}, "./cmd/ringmaster")
			if err != nil || len(program) != 1 {
				t.Fatalf("loaded %d programs: %v", len(program), err)
			}
			for p := range loader.Postorder(program) {
				for _, err := range p.Errors {
					t.Error(err)
				}
			}
		})
	}
}
