package sierradb

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
)

const (
	receiptEventName = "RequestCompleted"
	erasedEventName  = "$erased"
)

// A receipt records a completed request. The clients of all languages share this format.
type receipt struct {
	Fingerprint fingerprint      `json:"fingerprint"`
	Result      json.RawMessage  `json:"result"`
	Versions    map[string]int64 `json:"versions"`
}

// isReceipt checks the payload's shape, because an application may have its own events with a receipt's name.
func isReceipt(event Event) bool {
	if event.Name != receiptEventName {
		return false
	}
	var fields map[string]json.RawMessage
	var stored receipt
	return event.Decode(&fields) == nil && event.Decode(&stored) == nil && stored.Versions != nil &&
		slices.Equal(slices.Sorted(maps.Keys(fields)), []string{"fingerprint", "result", "versions"})
}

// A fingerprint is a hexadecimal SHA-256 hash. It is empty if the receipt has null.
type fingerprint string

func fingerprintOf(content []byte) fingerprint {
	hash := sha256.Sum256(content)
	return fingerprint(hex.EncodeToString(hash[:]))
}

// matches accepts any request if the receipt was stored without a fingerprint.
func (f fingerprint) matches(content []byte) bool { return f == "" || f == fingerprintOf(content) }

// readReceipt returns the outcome of an earlier request, or the zero outcome if the key is new or its receipt has expired.
func readReceipt[T any](tx *Tx, options ExecuteOptions) (Outcome[T], error) {
	events, err := tx.AllowErased().readRemaining(selection{stream: options.Key, last: 1})
	if err != nil || len(events) == 0 {
		return Outcome[T]{}, err
	}
	if events[0].Name == erasedEventName {
		return Outcome[T]{}, fmt.Errorf("%s: %w", options.Key, ErrReceiptErased)
	}
	var stored receipt
	if events[0].Name != receiptEventName || events[0].Decode(&stored) != nil {
		return Outcome[T]{}, errKeyHasEvents(options.Key)
	}
	if !stored.Fingerprint.matches(options.Fingerprint) {
		return Outcome[T]{}, fmt.Errorf("%s: %w", options.Key, ErrKeyReused)
	}
	result, err := decodeResult[T](stored.Result)
	if err != nil {
		return Outcome[T]{}, fmt.Errorf("the request %s has already completed: %w", options.Key, err)
	}
	position := Position{Partition: events[0].Partition, Sequence: events[0].Sequence}
	return Outcome[T]{Result: result, Versions: stored.Versions, Repeated: true, Position: position}, nil
}

func errKeyHasEvents(key string) error {
	return invalidArgument("the key %q names a stream with other events: give keys a prefix of their own", key)
}

// commitWithReceipt commits the decision together with its receipt, and returns what a repetition will return.
func commitWithReceipt[T any](tx *Tx, options ExecuteOptions, result T) (Outcome[T], error) {
	if slices.ContainsFunc(tx.writes, func(w write) bool { return w.stream == options.Key }) {
		return Outcome[T]{}, errKeyHasEvents(options.Key)
	}
	encoded, err := encodeResult(result)
	if err != nil {
		return Outcome[T]{}, err
	}
	decoded, err := decodeResult[T](encoded)
	if err != nil {
		return Outcome[T]{}, err
	}
	versions, err := tx.planVersions()
	if err != nil {
		return Outcome[T]{}, err
	}
	data := receipt{Fingerprint: fingerprintOf(options.Fingerprint), Result: encoded, Versions: versions}
	tx.add(options.Key, NewEvent{Name: receiptEventName, Data: data}, "")
	stored, err := tx.commit()
	if err != nil {
		return Outcome[T]{}, err
	}
	return Outcome[T]{Result: decoded, Versions: versions, Position: stored.last}, nil
}

// planVersions returns the versions that the commit will write. To know them in advance, it makes the decision depend
// on the streams that were appended to without a read.
func (tx *Tx) planVersions() (map[string]int64, error) {
	var unread []string
	for _, w := range tx.writes {
		if _, known := tx.versions[w.stream]; !known && w.isAppend() && !slices.Contains(unread, w.stream) {
			unread = append(unread, w.stream)
		}
	}
	current, err := tx.store.currentVersions(tx.ctx, unread)
	if err != nil {
		return nil, err
	}
	maps.Copy(tx.versions, current)
	expectVersions(tx.writes, tx.versions)
	planned := map[string]int64{}
	for _, w := range tx.writes {
		if w.isAppend() {
			planned[w.stream] = w.expected + 1
		}
	}
	return planned, nil
}
