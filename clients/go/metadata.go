package sierradb

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// The metadata keys, which the clients of all languages share.
const (
	eventVersionKey = "event_version"
	traceparentKey  = "traceparent"
	tracestateKey   = "tracestate"
	correlationKey  = "correlation_id"
	causationKey    = "causation_id"
)

// maxEventVersion has the nine digits that the Java client reads.
const maxEventVersion = 999_999_999

// metadataEntries holds the entries of metadata that is a JSON object.
type metadataEntries map[string]json.RawMessage

// parseEntries takes empty metadata and null, such as a nil map, for an object without entries.
func parseEntries(metadata string) (entries metadataEntries, isObject bool) {
	if metadata == "" {
		return nil, true
	}
	err := json.Unmarshal([]byte(metadata), &entries)
	return entries, err == nil
}

// entriesOf returns no entries for metadata that is not an object.
func entriesOf(metadata []byte) metadataEntries {
	entries, _ := parseEntries(string(metadata))
	return entries
}

// text returns "" unless the entry is a string.
func (e metadataEntries) text(key string) (value string) {
	_ = json.Unmarshal(e[key], &value)
	return value
}

// eventVersion accepts a decimal string or an integer, and returns 0 for any other value.
func (e metadataEntries) eventVersion() int {
	if e[eventVersionKey] == nil {
		return 1
	}
	version, err := strconv.Atoi(cmp.Or(e.text(eventVersionKey), string(e[eventVersionKey])))
	if err != nil {
		return 0
	}
	return max(version, 0)
}

// addEntries adds new keys to metadata that parseEntries accepts, and keeps the text of the existing entries.
func addEntries(metadata string, entries map[string]string) string {
	var members []string
	if object := strings.TrimSpace(metadata); strings.HasPrefix(object, "{") {
		if own := strings.TrimSpace(object[1 : len(object)-1]); own != "" {
			members = append(members, own)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(entries)) {
		value, _ := json.Marshal(entries[key]) // a string always has a JSON form
		members = append(members, `"`+key+`":`+string(value))
	}
	return "{" + strings.Join(members, ",") + "}"
}

// withEventVersion returns the metadata of an event with the given NewEvent.EventVersion.
func withEventVersion(metadata string, version int) (string, error) {
	if version < 0 || version > maxEventVersion {
		return "", invalidArgument("EventVersion must be from 0 to %d, got %d", maxEventVersion, version)
	}
	if version <= 1 {
		return metadata, nil
	}
	own, isObject := parseEntries(metadata)
	if !isObject {
		return "", invalidArgument("an EventVersion above 1 needs metadata that is a JSON object")
	}
	if own[eventVersionKey] != nil {
		delete(own, eventVersionKey)
		others, _ := json.Marshal(own) // each entry is valid JSON
		metadata = string(others)
	}
	return addEntries(metadata, map[string]string{eventVersionKey: strconv.Itoa(version)}), nil
}
