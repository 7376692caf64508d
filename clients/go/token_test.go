package sierradb

import (
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"testing"
)

// tokenAt returns a token for one partition.
func tokenAt(next uint64) string {
	data := append(binary.AppendUvarint([]byte{tokenFormat, 0, 0, 0, 0, 1}, next), 0, 0, 0, 0)
	data = binary.BigEndian.AppendUint32(data, crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)))
	return base64.RawURLEncoding.EncodeToString(data)
}

func TestTokens(t *testing.T) {
	token := tokenAt(1 << 40)
	equal(t, must(parseToken(token+".7")), feedPositions{1 << 40})
	for length := 1; length < len(token); length++ {
		_, err := parseToken(token[:length])
		errorIs(t, err, errMalformedToken)
	}
}

func TestTokenSuffixes(t *testing.T) {
	for token, want := range map[string][]any{
		"":       {"", 0, ""},
		"@17":    {"", 0, "@17"},
		".2@17":  {"", 2, "@17"},
		"T@17":   {"T", 0, "@17"},
		"T.2":    {"T", 2, ""},
		"T.2@17": {"T", 2, "@17"},
	} {
		equal(t, []any{positionOf(token), filterVersionOf(token), startSuffixOf(token)}, want)
	}
}
