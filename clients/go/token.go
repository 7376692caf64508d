package sierradb

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"strconv"
	"strings"
)

const (
	tokenFormat    = 1
	tokenHashBytes = 4
)

var errMalformedToken = errors.New("the token is malformed, or from a newer release")

// startSuffixOf returns the end of a token that holds the consumer's start, such as @1700000000000, or "".
func startSuffixOf(token string) string {
	if at := strings.LastIndexByte(token, '@'); at >= 0 {
		return token[at:]
	}
	return ""
}

func splitToken(token string) (position, filterVersion string) {
	position, filterVersion, _ = strings.Cut(strings.TrimSuffix(token, startSuffixOf(token)), ".")
	return position, filterVersion
}

// positionOf returns a stored token without its filter version and start. The position is empty before the first event.
func positionOf(token string) string {
	position, _ := splitToken(token)
	return position
}

func hasPosition(token string) bool { return positionOf(token) != "" }

// filterVersionOf returns 0 for a token without a valid version. The server rejects an invalid version.
func filterVersionOf(token string) int {
	_, suffix := splitToken(token)
	version, _ := strconv.Atoi(suffix)
	return max(version, 0)
}

func withVersion(position string, filterVersion int) string {
	if filterVersion == 0 {
		return position
	}
	return position + "." + strconv.Itoa(filterVersion)
}

// feedPositions holds, for each partition, the first sequence that a token has not passed. It is nil for the empty token.
type feedPositions []int64

func (p feedPositions) next(partition int64) int64 {
	if partition >= int64(len(p)) {
		return 0
	}
	return p[partition]
}

// reaches reports whether the positions are at least those of another token.
func (p feedPositions) reaches(other feedPositions) bool {
	for partition, next := range other {
		if p.next(int64(partition)) < next {
			return false
		}
	}
	return true
}

// parseToken decodes a token of the feed, whose format docs/reference/feed.md describes.
func parseToken(token string) (feedPositions, error) {
	if !hasPosition(token) {
		return nil, nil
	}
	rest, ok := tokenBody(token)
	count, length := binary.Uvarint(rest)
	if !ok || length <= 0 || count > uint64(len(rest)) {
		return nil, errMalformedToken
	}
	rest = rest[length:]

	positions := make(feedPositions, count)
	for i := range positions {
		next, length := binary.Uvarint(rest)
		if next > 0 {
			length += tokenHashBytes
		}
		if length <= 0 || length > len(rest) {
			return nil, errMalformedToken
		}
		positions[i], rest = int64(next), rest[length:]
	}
	return positions, nil
}

// tokenBody verifies a token, and returns the bytes between the filter's hash and the checksum.
func tokenBody(token string) ([]byte, bool) {
	data, err := base64.RawURLEncoding.DecodeString(positionOf(token))
	start, end := 1+tokenHashBytes, len(data)-crc32.Size
	if err != nil || end < start || data[0] != tokenFormat {
		return nil, false
	}
	checksum := crc32.Checksum(data[:end], crc32.MakeTable(crc32.Castagnoli))
	return data[start:end], checksum == binary.BigEndian.Uint32(data[end:])
}
