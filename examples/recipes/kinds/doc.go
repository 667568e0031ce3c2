// Package kinds has the behaviors and workflows of eight recipes in docs/recipes. Each file is named after its recipe.
package kinds
