// Package playground runs a lab's cluster in the simulator, under a steady load, and lets a user break it.
//
// A [Script] has everything that decides a run, and its text is the run's link. The page, in cluster/dashboard/web/src/play,
// asks a [Session] for the frame of a script at some tick. The session simulates as far as needed, and starts over if the
// script has changed in the past. It has no clock of its own, so it works the same behind the HTTP server of 'lab --play'
// and in the site's WebAssembly.
package playground
