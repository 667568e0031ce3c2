// Package released uses every exported identifier of each release, so that the module compiles
// only if programs written for those releases do. The files of a release have what it added or changed.
package released
