// Ringvet checks behaviors for what a turn must not do, and workflows for what cannot be
// replayed. It runs by itself or under go vet:
//
//	ringvet ./...
//	go vet -vettool=$(which ringvet) ./...
//
// What it finds, and what to write instead, is in docs/guides/turn-rules.md.
package main

import (
	"golang.org/x/tools/go/analysis/singlechecker"

	"github.com/ringmaster/ringmaster/cmd/ringvet/analyzer"
)

func main() { singlechecker.Main(analyzer.Analyzer) }
