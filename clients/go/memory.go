package sierradb

import (
	"context"
	"time"

	"example.invalid/owner/sierradb.git/clients/go/internal/bridge"
)

func init() {
	bridge.NewStore = func(transport bridge.Transport, options any) any {
		open := func(time.Duration) connection { return memoryConnection{transport} }
		store := newStore(newCluster(0, &node{open: open}))
		store.isInMemory = true
		return options.(Options).applyTo(store)
	}
}

// requireServer rejects a method that the in-memory store lacks.
func (s *Store) requireServer(method string) error {
	if s.isInMemory {
		return invalidArgument("%s needs a server: with the in-memory store, call the handler with the events of Read", method)
	}
	return nil
}

// A memoryConnection leads to the in-memory store of the package sierradbtest.
type memoryConnection struct{ transport bridge.Transport }

func (c memoryConnection) roundTrip(_ context.Context, commands []command) ([]any, error) {
	replies, err := c.transport(commands)
	if err != nil {
		return nil, parseError(err.Error())
	}
	return replies, nil
}

func (memoryConnection) guard() *multiGuard { return &multiGuard{accepted: true} }

func (memoryConnection) close() {}

func (memoryConnection) isClosed() bool { return false }
