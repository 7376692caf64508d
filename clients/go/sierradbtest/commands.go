package sierradbtest

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// The limits of a server with the default settings.
const (
	maxNameBytes           = 255
	maxArgumentBytes       = 32 << 20
	maxRequestBytes        = 128 << 20
	maxArguments           = 1 << 20
	maxDeadlineBytes       = 1 << 20
	maxDeadlineStreamBytes = 245
	maxDeadlineMillis      = 3653 * 24 * 60 * 60 * 1000
	earliestDueMillis      = 100_000_000_000
)

// argumentCounts holds the number of arguments between a command's stream and its options.
var argumentCounts = map[string]int{"EAPPEND": 1, "ECHECK": 1, "EERASE": 2, "ELATER": 1, "ESCAN": 2, "ESVER": 0}

var deadlineRecordMetadata = regexp.MustCompile(`^\{"stream_version":\d+}$`)

type command struct {
	name      string
	due       string // of ELATER
	stream    address
	arguments []string
	options   map[string]string
	fields    []string
}

func invalid(format string, args ...any) error { return fmt.Errorf("INVALIDARG "+format, args...) }

func parsePipeline(pipeline [][]any) ([]command, error) {
	commands := make([]command, len(pipeline))
	bytes, count := 0, 0
	for i, values := range pipeline {
		words := make([]string, len(values))
		for j, value := range values {
			words[j] = fmt.Sprint(value)
			if len(words[j]) > maxArgumentBytes {
				return nil, fmt.Errorf("ERR argument of %d bytes is larger than the limit of %d", len(words[j]), maxArgumentBytes)
			}
			bytes, count = bytes+len(words[j]), count+1
		}
		var err error
		if commands[i], err = parseCommand(words); err != nil {
			return nil, err
		}
	}
	if commands[0].name == "MULTI" && (bytes > maxRequestBytes || count > maxArguments) {
		return nil, fmt.Errorf("ERR the transaction exceeds %d bytes or %d arguments", maxRequestBytes, maxArguments)
	}
	return commands, nil
}

func parseCommand(words []string) (command, error) {
	c := command{name: words[0], options: map[string]string{}}
	words = words[1:]
	count, isKnown := argumentCounts[c.name]
	switch {
	case c.name == "MULTI" || c.name == "EXEC":
		return c, nil
	case !isKnown:
		return c, fmt.Errorf("ERR the in-memory store has no command %s", c.name)
	case c.name == "ELATER":
		c.due, words = words[0], words[1:]
		if c.due == "NEVER" {
			count = 0
		}
	}
	stream := words[0]
	c.arguments, words = words[1:1+count], words[1+count:]
	for len(words) > 0 {
		switch words[0] {
		case "CONSISTENT":
			words = words[1:]
		case "FIELDS":
			length, _ := strconv.Atoi(words[1])
			c.fields, words = words[2:2+length], words[2+length:]
		default:
			c.options[words[0]], words = words[1], words[2:]
		}
	}
	c.stream = address{id: stream, key: cmp.Or(c.options["PARTITION_KEY"], defaultKey(stream))}
	return c, checkStreamID(stream)
}

func checkStreamID(id string) error {
	switch {
	case !utf8.ValidString(id):
		return invalid("expected stream id, but got bytes that are not valid UTF-8")
	case id == "" || len(id) > maxNameBytes:
		return invalid("stream id must be between 1 and %d bytes in length, but got %d", maxNameBytes, len(id))
	case strings.Contains(id, "\x00"):
		return invalid("stream id cannot contain null bytes")
	default:
		return nil
	}
}

type writeKind int

const (
	checkVersion writeKind = iota
	appendEvent
	setDeadline
	cancelDeadline
)

// A write is a command of a transaction.
type write struct {
	kind                        writeKind
	stream                      address
	id, name, payload, metadata string
	expected                    string // a version, empty or exists, or "" for any version
	due                         dueTime
}

type dueTime struct {
	millis     int64
	isRelative bool
}

func (d dueTime) millisAfter(now int64) int64 {
	if d.isRelative {
		return now + d.millis
	}
	return d.millis
}

func parseWrite(c command, now time.Time) (write, error) {
	if c.name == "ECHECK" {
		return write{kind: checkVersion, stream: c.stream, expected: c.arguments[0]}, nil
	}
	id, err := parseUUID(c.options["EVENT_ID"])
	if err != nil {
		return write{}, err
	}
	w := write{
		stream: c.stream, id: id,
		payload: c.options["PAYLOAD"], metadata: c.options["METADATA"], expected: c.options["EXPECTED_VERSION"],
	}
	if strings.HasPrefix(w.expected, "-") {
		return w, invalid("expected number, any, exists or empty after EXPECTED_VERSION, but got '%s'", w.expected)
	}
	switch c.due {
	case "":
		w.kind, w.name = appendEvent, c.arguments[0]
		return w, cmp.Or(checkName(w.name), checkAppendable(w))
	case "NEVER":
		w.kind = cancelDeadline
		return w, checkDeadline(w)
	default:
		w.kind, w.name = setDeadline, c.arguments[0]
		w.due, err = parseDue(c.due, now.UnixMilli())
		return w, cmp.Or(err, checkName(w.name), checkDeadline(w))
	}
}

// Event names that the server takes for a misplaced argument.
var (
	jsonName   = regexp.MustCompile(`(?s)^\s*(\{\s*(["']|\}$)|\[\s*([{\["']|\]$|\d.*\]$)|".*"$)|^\{.*:.*\}$`)
	optionName = regexp.MustCompile(
		`^(EXPECTED_VERSION|EVENT_ID|PARTITION_KEY|IF_EXISTS)($|[= ])|^(PAYLOAD|METADATA|TIMESTAMP)=`)
)

func checkName(name string) error {
	switch {
	case !utf8.ValidString(name):
		return invalid("expected event name, but got bytes that are not valid UTF-8")
	case len(name) > maxNameBytes:
		return invalid("event name must be at most %d bytes in length, but got %d", maxNameBytes, len(name))
	case jsonName.MatchString(name) || optionName.MatchString(name):
		return invalid("the event name is missing, because '%s' looks like a JSON payload or an option", name)
	default:
		return nil
	}
}

// parseDue accepts a time in milliseconds since 1970, or a duration such as +500ms.
func parseDue(text string, now int64) (dueTime, error) {
	digits, isRelative := strings.CutSuffix(text, "ms")
	millis, err := strconv.ParseInt(digits, 10, 64)
	due := dueTime{millis: millis, isRelative: isRelative}
	if at := due.millisAfter(now); err != nil || at < earliestDueMillis || at > now+maxDeadlineMillis {
		return due, invalid("time must be after 1973 and at most ten years ahead, but got %s", text)
	}
	return due, nil
}

func checkDeadline(w write) error {
	if strings.HasPrefix(w.stream.id, "$") || len(w.stream.id) > maxDeadlineStreamBytes {
		return invalid("the id of a stream with a deadline must not start with $ or exceed %d bytes, but got '%s'",
			maxDeadlineStreamBytes, w.stream.id)
	}
	if size := len(w.payload) + len(w.metadata); size > maxDeadlineBytes {
		return invalid("payload and metadata of a deadline must not exceed %d bytes, but got %d", maxDeadlineBytes, size)
	}
	return nil
}

func checkAppendable(w write) error {
	isReserved := w.stream.id == "$erased"
	switch prefix, _, isPrefixed := strings.Cut(w.stream.id, "-"); {
	case isPrefixed && prefix == "$group":
		isReserved = w.name == "GroupChanged" || w.name == "GroupDeleted"
	case isPrefixed && prefix == "$pending":
		isReserved = w.name == "Requests" || w.name == "Snapshot"
	case isPrefixed && prefix == "$deadline":
		isReserved = (w.name == "DeadlineSet" || w.name == "DeadlineCancelled") && deadlineRecordMetadata.MatchString(w.metadata)
	}
	if isReserved {
		return invalid("stream %s is a system stream, and only the server can append %s to it", w.stream.id, w.name)
	}
	return nil
}

func checkErasable(stream string) error {
	if stream == "$erased" || stream == "$users" || strings.HasPrefix(stream, "$pending-") {
		return invalid("stream %s is a system stream and cannot be erased or trimmed", stream)
	}
	return nil
}
