package sierradb

import (
	"errors"
	"slices"
	"strings"
)

// maxEventsPerCommand limits EMAPPEND. The server disconnects after an oversized command, whereas it rejects an
// oversized transaction with an error.
const maxEventsPerCommand = 100

// storeWrites sends the writes as one EMAPPEND if possible, or else as a transaction with the same event ids.
func (tx *Tx) storeWrites() (committed, error) {
	if !tx.fitsAppendMany() || !tx.store.cluster.appendMany.isAvailable() {
		return tx.store.commit(tx.ctx, tx.checks(), tx.writes)
	}
	stored, err := tx.appendMany()
	rejection, rejected := errors.AsType[*Error](err)
	switch {
	case rejected && rejection.Code == "NOPERM" && strings.Contains(rejection.Message, "'emappend'"):
		tx.store.cluster.appendMany.suspend()
	case rejected && rejection.Code == "INVALIDARG": // EMAPPEND takes a stream id such as "metadata" for an option
	default:
		return stored, err
	}
	mayBeStored := isRetryTimeout(err) // wraps a rejection that has followed an unknown outcome
	return tx.store.resumeCommit(tx.ctx, mayBeStored, tx.checks(), tx.writes)
}

// fitsAppendMany reports whether the decision only appends to the one stream that it has read.
func (tx *Tx) fitsAppendMany() bool {
	if len(tx.reads) == 0 || tx.store.isInMemory || len(tx.writes) > maxEventsPerCommand {
		return false
	}
	first := tx.reads[0]
	return !slices.ContainsFunc(tx.reads, func(read observation) bool { return read != first }) &&
		!slices.ContainsFunc(tx.writes, func(w write) bool { return !w.isAppend() || w.stream != first.stream })
}

func (tx *Tx) appendMany() (committed, error) {
	read := tx.reads[0]
	words := command{"EMAPPEND", read.key}
	for _, w := range tx.writes {
		words = w.appendArguments(words)
	}
	if read.exists {
		words = append(words, "IF_EXISTS")
	}
	reply, err := tx.store.write(tx.ctx, routeToKey(read.key), words)
	if err != nil {
		return committed{}, err
	}
	tx.store.cluster.appended(reply)
	var d decoder
	events := d.tuple(d.field(reply, "events"), len(tx.writes))
	version := d.integer(d.field(events[len(events)-1], "stream_version"))
	last := Position{
		Partition: d.integer(d.field(reply, "partition_id")),
		Sequence:  d.integer(d.field(reply, "last_partition_sequence")),
	}
	if d.err != nil {
		return committed{}, &RetryTimeoutError{OutcomeUnknown: true, cause: d.err}
	}
	return committed{versions: map[string]int64{read.stream: version}, last: last}, nil
}
