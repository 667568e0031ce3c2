// Package planted has only tests. They plant bugs and release changes in the ride-hailing service,
// and check that sim, rehearse and the simulated deploy report the right ones. They need LONG=1.
package planted
