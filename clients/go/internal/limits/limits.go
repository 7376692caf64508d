// Package limits holds the time limits of read models. Only tests change them.
package limits

import "time"

var (
	// Lock is how long the client's own statement waits for a lock.
	Lock = 5 * time.Second
	// Reply is how long the client waits for a connection, and for the replies to its own statements.
	Reply = 15 * time.Second
	// Commit is how long the client waits for a commit, which may need a standby.
	Commit = 45 * time.Second
	// Grace lets an interrupted statement or transaction end, before the client closes the connection.
	Grace = 2 * time.Second
	// Exchange is how long the client waits for the replacement of its reserved connection, if the pool has room.
	Exchange = 250 * time.Millisecond

	// Handlers is how long the handlers of a transaction run before the client first checks their backend.
	Handlers = 30 * time.Second
	// Probe is the interval of the further checks.
	Probe = 10 * time.Second
)
