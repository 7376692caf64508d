package sierradbtest

import (
	"crypto/sha1"
	"encoding/hex"
	"strconv"
	"strings"
)

// keyNamespace is the namespace of the server's name-based partition keys.
const keyNamespace = "\x21\x9b\xd6\x37\xe2\x79\x53\xe9\x9e\x2b\xea\xbe\x5d\x91\x20\xcc"

// An address identifies a stream.
type address struct{ id, key string }

// defaultKey derives the partition key from a stream's tag, or else from the whole id.
func defaultKey(stream string) string {
	_, rest, _ := strings.Cut(stream, "{")
	if tag, _, isClosed := strings.Cut(rest, "}"); isClosed && tag != "" {
		return nameBasedUUID(tag)
	}
	return nameBasedUUID(stream)
}

// partitionID takes the hash from the 16 bits that follow the key's variant.
func partitionID(key string) int64 {
	bits, _ := strconv.ParseInt(key[19:23]+key[24:26], 16, 64)
	return bits >> 6 & 0xffff % partitionCount
}

func nameBasedUUID(name string) string {
	id := sha1.Sum([]byte(keyNamespace + name))
	id[6] = id[6]&0x0f | 0x50 // version 5
	id[8] = id[8]&0x3f | 0x80 // variant of RFC 9562
	return withHyphens(hex.EncodeToString(id[:16]))
}

func withHyphens(digits string) string {
	return digits[:8] + "-" + digits[8:12] + "-" + digits[12:16] + "-" + digits[16:20] + "-" + digits[20:]
}

// parseUUID returns the canonical form of a UUID.
func parseUUID(text string) (string, error) {
	bare := strings.ToLower(strings.TrimSpace(text))
	digits := strings.NewReplacer("urn:uuid:", "", "{", "", "}", "", "-", "").Replace(bare)
	if decoded, err := hex.DecodeString(digits); err == nil && len(decoded) == 16 {
		switch id := withHyphens(digits); bare {
		case id, digits, "{" + id + "}", "urn:uuid:" + id:
			return id, nil
		}
	}
	return "", invalid("expected UUID after EVENT_ID (such as 550e8400-e29b-41d4-a716-446655440000), but got '%s'", text)
}
