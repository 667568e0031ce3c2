// Package scalebench has the benchmarks behind the figures in docs/scale.md. They run a built
// program as real processes with default settings, on Linux. Run them with "make scalebench".
package scalebench
