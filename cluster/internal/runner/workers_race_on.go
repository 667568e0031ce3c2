//go:build race

package runner

// raceDetector reports whether the program was built with -race.
const raceDetector = true
