// Package mistakes tests that simulations find common mistakes of behaviors.
//
// Its tests plant each mistake in the program testdata/venue. 'make mistakes' plants them
// everywhere they fit, in the examples too, and prints what found them. One build has all
// mistakes; an environment variable selects one.
package mistakes
