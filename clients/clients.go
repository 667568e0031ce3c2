// Package clients has the built files of the TypeScript package, for programs that serve a page without a build step.
// The folder also has its source, and the Python package. docs/guides/other-languages.md describes both.
package clients

import (
	"embed"
	"io/fs"
)

//go:embed typescript/LICENSE typescript/package.json typescript/dist
var files embed.FS

// TypeScript returns the files of the npm package. A browser can import dist/index.js as a module.
func TypeScript() fs.FS {
	root, _ := fs.Sub(files, "typescript") // the name is valid
	return root
}
