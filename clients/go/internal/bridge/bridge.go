// Package bridge lets the package sierradbtest create a store, without making the transport public.
package bridge

// A Transport executes a pipeline, and returns the replies or the first error reply. It is safe for concurrent use.
type Transport func(commands [][]any) ([]any, error)

// NewStore returns a *sierradb.Store with the given sierradb.Options. The package sierradb sets the variable.
var NewStore func(transport Transport, options any) any
