package life

import (
	"io/fs"
	"os"
	"path/filepath"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// buildImage builds the project's Containerfile with Docker, as 'make image' does, but around a program that is already built.
func (p *platform) buildImage(program, name string) {
	p.t.Helper()
	dir := p.t.TempDir()
	for folder, mode := range map[string]fs.FileMode{"data": 0o755, "root/tmp": 0o777 | fs.ModeSticky} {
		p.must(os.MkdirAll(filepath.Join(dir, folder), 0o755))
		p.must(os.Chmod(filepath.Join(dir, folder), mode))
	}
	p.tool("cp", program, filepath.Join(dir, "ringmaster"))
	p.must(os.WriteFile(filepath.Join(dir, "ca-certificates.crt"), nil, 0o644)) // the nodes call no public server
	file, err := filepath.Abs(filepath.Join(testkit.Root, "deploy", "image", "Containerfile"))
	p.must(err)
	p.tool("docker", "build", "--quiet", "--tag", name, "--file", file, dir)
}
