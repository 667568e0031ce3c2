// Package scaffold is part of the engine: it creates the projects of 'ringmaster new'. A project
// has a behavior, its messages, a program that runs it, a unit test and a simulation test. It
// builds and passes its tests. An empty project has only the program and the simulation test.
//
// The files come from the templates in template/. Package protogo generates the code of the
// messages, so no other tools are needed.
package scaffold
