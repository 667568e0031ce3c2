// Package tidy has only tests. They check the project's import rules, dependencies, sizes and words
// against the policy in policy_test.go and policy_modules_test.go, and that CI runs every check.
package tidy
