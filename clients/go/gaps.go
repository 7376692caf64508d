package sierradb

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// A gapScope says what a consumer needs from before its start. The server decides what is a gap.
type gapScope string

const (
	needsNothingEarlier gapScope = ""
	needsStreams        gapScope = "STREAMS" // the events of each stream that has not been deleted whole
	needsHistory        gapScope = "HISTORY" // all events, also deleted and erased ones
)

var (
	errNeedsUpgrade = fmt.Errorf("cannot tell whether %w: checking this needs SierraDB 0.12.0 on every node", ErrExpired)

	// unknownOption matches the reply of a 0.11.0 node to a newer option.
	unknownOption = regexp.MustCompile(`^INVALIDARG .*but got '(SINCE|DRYRUN|ALLOWEXPIRED)'`)
)

// A gapPolicy says which missing events fail a poll.
type gapPolicy struct {
	scope        gapScope
	allowsAll    bool
	allowedUntil time.Time
}

func (p gapPolicy) arguments() command {
	if p.allowsAll {
		return nil
	}
	words := command{"COMPLETE"}
	if p.scope != needsNothingEarlier {
		words = append(words, string(p.scope))
	}
	if !p.allowedUntil.IsZero() {
		words = append(words, "ALLOWEXPIRED", p.allowedUntil.UTC().Format(time.RFC3339Nano))
	}
	return words
}

// explain replaces the server's advice with this client's. It returns any other error unchanged.
func (p gapPolicy) explain(err error) error {
	if isUnknownOption(err) {
		return errNeedsUpgrade
	}
	if !errors.Is(err, ErrExpired) {
		return err
	}
	gap, text, _ := strings.CutLast(err.Error(), "; to accept this gap, pass ALLOWEXPIRED ")
	until, parseErr := time.Parse(time.RFC3339, text)
	if parseErr != nil {
		return errNeedsUpgrade
	}
	advice := fmt.Sprintf("To accept this gap, set AllowExpiredUntil: time.UnixMilli(%d), which is %s", until.UnixMilli(), text)
	if p.scope == needsHistory {
		advice += ". To follow deleted streams and erasures, set OnDeletion in Project and raise the filter's Version"
	}
	return fmt.Errorf("%w%s. %s", ErrExpired, strings.TrimPrefix(gap, ErrExpired.Error()), advice)
}

func isUnknownOption(err error) bool { return err != nil && unknownOption.MatchString(err.Error()) }
