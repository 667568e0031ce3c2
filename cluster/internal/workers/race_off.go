//go:build !race

package workers

// raceDetector reports whether the program was built with -race.
const raceDetector = false
