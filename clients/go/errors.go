package sierradb

import (
	"errors"
	"fmt"
	"strings"

	"github.com/redis/go-redis/v9"
)

// Match these errors with [errors.Is].
var (
	// ErrClosed means that the store has been closed.
	ErrClosed = redis.ErrClosed

	// ErrDiskFull matches an [Error] with which the server refuses a write for lack of disk space or a working disk.
	ErrDiskFull = errors.New("the server's disk is full")

	// ErrDiverged means that the store no longer has the events that a token has passed. Rebuild from an empty token.
	ErrDiverged = errors.New("the store has diverged")

	// ErrErasedEvent means that a fold, or a read in a decision, has met an erased event.
	ErrErasedEvent = errors.New("the event was erased: to accept that, fold with AllowErased(), or use tx.AllowErased()")

	// ErrExpired means that events that a consumer may need were trimmed or lost before the consumer reached them, or
	// that a read model would omit an erased event.
	ErrExpired = errors.New("events have expired")

	// ErrKeyReused means that a request with the same key and another fingerprint has already completed.
	ErrKeyReused = errors.New("the key belongs to another request: use a new key for each request")

	// ErrMissedEvents means that a wider filter selects events that precede the checkpoint of a read model.
	ErrMissedEvents = errors.New("the read model has missed events")

	// ErrReadModelTimeout means that [Store.WaitFor] has run out of time. The decision remains stored.
	ErrReadModelTimeout = errors.New("the decision is stored, but not yet shown")

	// ErrReceiptErased means that a request with the same key has completed, but that its result has been erased.
	ErrReceiptErased = errors.New("the request has already completed, but its result has been erased")

	// ErrSuperseded means that the checkpoint of a read model has a higher filter version than this instance.
	ErrSuperseded = errors.New("a higher filter version has superseded this instance")

	// ErrTrimmed means that a stream lacks some of the events that a read or a fold has requested.
	ErrTrimmed = errors.New("the stream lacks events: to accept that, call ReadRemaining, or fold with AllowTrimmed")

	// ErrTxDone means that a [Tx] was used after its decision had returned.
	ErrTxDone = errors.New("the transaction has finished: use a Tx only until its decision returns")
)

// Error is an error reply that has no type of its own, or an invalid argument.
type Error struct {
	Code    string // a word such as NOPERM or INVALIDARG
	Message string
}

func (e *Error) Error() string { return e.Code + " " + e.Message }

// Is lets [errors.Is] recognize [ErrDiskFull].
func (e *Error) Is(target error) bool {
	return target == ErrDiskFull && e.Code == "DBOPFAILED" && strings.Contains(e.Message, "appends resume when")
}

// WrongVersionError means that a stream is not at the expected version.
type WrongVersionError struct {
	Stream  string
	Current int64 // the stream's last version, or Empty
}

func (e *WrongVersionError) Error() string {
	return fmt.Sprintf("WRONGVER stream %q is at version %d", e.Stream, e.Current)
}

// RetryTimeoutError means that the retries have ended. It wraps the error that ended them.
type RetryTimeoutError struct {
	OutcomeUnknown bool // whether the events may have been stored
	cause          error
}

func (e *RetryTimeoutError) Unwrap() error { return e.cause }

func (e *RetryTimeoutError) Error() string {
	if e.OutcomeUnknown {
		return fmt.Sprint("the outcome is unknown: ", e.cause)
	}
	return fmt.Sprint("nothing was stored: ", e.cause)
}

// ProjectionError means that [Store.Project] could not apply a page, or that the tables of a read model do not match its
// checkpoint. It wraps the error of the handler or the database.
type ProjectionError struct {
	// Event is the event whose handler has failed, or the page's last handled event if the commit has failed. It is the
	// zero value if no handler has run.
	Event Event

	cause error
}

func (e *ProjectionError) Unwrap() error { return e.cause }

func (e *ProjectionError) Error() string {
	if e.Event.Stream == "" {
		return fmt.Sprint(e.cause)
	}
	return fmt.Sprintf("applying the page up to %s, version %d of %s: %v", e.Event.Name, e.Event.Version, e.Event.Stream, e.cause)
}

func projectionError(format string, args ...any) error {
	return &ProjectionError{cause: fmt.Errorf(format, args...)}
}

// A connectionError means that a request got no reply.
type connectionError struct {
	cause error
	sent  bool // whether the server may have received the request
}

func (e *connectionError) Unwrap() error { return e.cause }

func (e *connectionError) Error() string { return "connection failed: " + e.cause.Error() }

func invalidArgument(format string, args ...any) error {
	return &Error{Code: "INVALIDARG", Message: fmt.Sprintf(format, args...)}
}

// parseError converts the text of an error reply.
func parseError(text string) error {
	code, message, _ := strings.Cut(strings.TrimPrefix(text, "EXECABORT "), " ")
	switch code {
	case "DIVERGED":
		return fmt.Errorf("%w: %s", ErrDiverged, message)
	case "EXPIRED":
		return fmt.Errorf("%w: %s", ErrExpired, message)
	case "WRONGVER":
		conflict := &WrongVersionError{}
		if _, err := fmt.Sscanf(message, "current stream version is %d", &conflict.Current); err != nil {
			conflict.Current = Empty
		}
		_, conflict.Stream, _ = strings.Cut(message, " and stream id ")
		return conflict
	default:
		return &Error{Code: code, Message: message}
	}
}

// A failureKind determines whether a request is retried.
type failureKind int

const (
	permanent failureKind = iota
	temporary             // nothing was done
	uncertain             // a write may have been stored
	diskFull              // a write fails, and a consumer waits
)

func classify(err error) failureKind {
	switch err := err.(type) {
	case *connectionError:
		if err.sent {
			return uncertain
		}
		return temporary
	case *Error:
		return classifyReply(err)
	default:
		return permanent
	}
}

func classifyReply(reply *Error) failureKind {
	switch reply.Code {
	case "ACTORSTOPPED", "INSUFFICIENTREPLICAS", "MAILBOXFULL", "TRYAGAIN":
		return temporary
	case "CLUSTERDOWN":
		if !strings.HasPrefix(reply.Message, "this store is sealed") {
			return temporary
		}
	case "QUORUMFAILED", "TIMEOUT", "UNKNOWN", "WRITEERR":
		return uncertain
	case "ERR":
		if strings.HasPrefix(reply.Message, "max number of clients") {
			return temporary
		}
	}
	if reply.Is(ErrDiskFull) {
		return diskFull
	}
	return permanent
}

func isRetryable(err error) bool { return err != nil && classify(err) != permanent }

func hasCode(err error, code string) bool {
	reply, ok := errors.AsType[*Error](err)
	return ok && reply.Code == code
}

// isAccessDenied reports whether a node has rejected the user, and has therefore executed nothing.
func isAccessDenied(err error) bool {
	reply, ok := err.(*Error) // a wrapped rejection has followed an unknown outcome
	return ok && (reply.Code == "NOAUTH" || reply.Code == "NOPERM" || reply.Code == "WRONGPASS")
}

func isConflict(err error) bool {
	_, ok := errors.AsType[*WrongVersionError](err)
	return ok
}

func isRetryTimeout(err error) bool {
	_, ok := errors.AsType[*RetryTimeoutError](err)
	return ok
}
