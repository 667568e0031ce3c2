// Package simdriver runs simulations for many seeds and sums up their results. Each seed runs
// generated requests and the selected scenarios.
//
// A simulation controls the random numbers of its process, so a process can run only one at a
// time. Runs therefore go to worker processes of the same program. This also survives handlers that
// never return or exit the process. A separate worker repeats some seeds, which verifies that a seed
// gives the same run in another process.
//
// No new seed starts after a failure. [Driver.Explain] then reduces the failure with the lowest seed.
package simdriver
