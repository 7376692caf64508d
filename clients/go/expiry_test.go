package sierradb

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"strings"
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

func TestExpiryConcernsOnlySelectedGaps(t *testing.T) {
	for _, test := range []struct {
		name, fields string
		expired      bool
	}{
		{streamTrimmed, `"stream":"order-1","last_sequence":14`, true},
		{streamTrimmed, `"stream":"order-1","last_sequence":15`, false},
		{streamTrimmed, `"stream":"order-1","last_sequence":9`, false},
		{streamTrimmed, `"stream":"order-1","last_sequence":14,"first_version":1`, false},
		{streamTrimmed, `"stream":"order-1~","last_sequence":14`, false},
		{streamTrimmed, `"stream":"cart-1","last_sequence":14`, false},
		{prefixExpired, `"prefix":"","last_sequence":25`, true},
		{prefixExpired, `"prefix":"order-eu","last_sequence":25`, true},
		{prefixExpired, `"prefix":"","last_sequence":25,"except":["order-"]`, true},
		{prefixExpired, `"prefix":"","last_sequence":25,"except":["ord*"]`, false},
		{prefixExpired, `"prefix":"","first_sequence":20,"last_sequence":25`, false},
		{prefixExpired, `"prefix":"request:","last_sequence":25`, false},
		{streamErased, `"stream":"cart-1"`, true}, // nothing explains the gap
	} {
		t.Run(test.fields, func(t *testing.T) {
			zero, scans := int64(0), 0
			store := scriptedStore(func(_ context.Context, request string) ([]any, error) {
				if strings.HasPrefix(request, "ESVER") {
					return []any{zero}, nil
				}
				scans++
				life := []any{"begins", zero, "first_version", zero, "last_version", zero}
				row := []any{"id", tombstoneStream, test.name, zero, zero, int64(30), "{" + test.fields + "}", "", zero}
				return []any{life, []any{"has_more", false, "events", []any{row}}}, nil
			})
			detector := expiryDetector{store, Filter{Prefixes: []string{"order-"}}, map[int64]*partitionExpiry{}}
			for range 2 {
				err := detector.check(t.Context(), tokenAt(10), &Page{Token: tokenAt(20), Events: []Event{{Sequence: 15}}})
				equal(t, errors.Is(err, ErrExpired), test.expired)
				equal(t, err == nil, !test.expired)
			}
			equal(t, scans, 1)
		})
	}
}
