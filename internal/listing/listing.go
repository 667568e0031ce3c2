// Package listing sorts the rows of reports.
//
// [slices.SortFunc] adds a copy of its algorithm to the program for each struct type. Reports have many types, and need no speed.
package listing

import "sort"

// Sort is [slices.SortFunc], with one copy of the algorithm for all types.
func Sort[Row any](rows []Row, compare func(a, b Row) int) {
	sort.Slice(rows, func(i, j int) bool { return compare(rows[i], rows[j]) < 0 })
}
