// Package testkit has helpers for the tests of this repository.
package testkit
