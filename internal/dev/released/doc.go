// Package released uses every exported identifier of each release, so that the module compiles
// only if programs written for those releases do.
package released
