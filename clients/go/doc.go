// Package sierradb is the Go client for the SierraDB event store.
//
// [Connect] returns a [Store], which an application shares among its goroutines:
//
//   - [Decide] reads streams and appends events in one transaction. [Execute] also recognizes repeated requests.
//   - [Fold] and [FoldStore] compute a state from a stream, optionally with [Snapshots].
//   - [Store.Append], [Store.Read] and [Store.Erase] work on one stream.
//   - [Store.Project] builds a SQL read model, and [Store.WaitFor] waits until the read model shows a decision.
//   - [Store.Follow] yields the events of all streams.
//   - [Store.Work] handles events as a member of a consumer group.
//
// [Options] enables tracing, and disables the discovery of nodes.
// The package sierradbtest has an in-memory store for tests.
//
// # Retries
//
// A call retries temporary failures on the next node until its context ends, so give each context a deadline. A retry
// never stores an event twice. A call that runs out of time returns a [RetryTimeoutError].
//
// The package logs retries and rejected events to the default logger of [log/slog].
package sierradb
