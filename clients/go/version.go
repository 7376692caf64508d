package sierradb

import (
	"context"
	"fmt"
	"regexp"
	"strconv"

	"github.com/redis/go-redis/v9"
)

// The oldest server release that the client works with. A pre-release counts as its release.
const minServerMajor, minServerMinor = 0, 11

var serverVersion = regexp.MustCompile(`sierradb_version:((\d+)\.(\d+)\S*)`)

type infoSource interface {
	Info(ctx context.Context, sections ...string) *redis.StringCmd
}

// checkServerVersion rejects a server only if it reports an older release. The release stays unknown if the user may
// not run INFO, or if the server is a development build.
func checkServerVersion(ctx context.Context, server infoSource) error {
	info, err := server.Info(ctx, "server").Result()
	if err != nil && isRetryable(convertError(err)) {
		return err
	}
	match := serverVersion.FindStringSubmatch(info)
	if match == nil {
		return nil
	}
	major, _ := strconv.Atoi(match[2]) // the pattern matches only digits
	minor, _ := strconv.Atoi(match[3])
	if major > minServerMajor || major == minServerMajor && minor >= minServerMinor {
		return nil
	}
	return &Error{Code: "ERR", Message: fmt.Sprintf(
		"the server runs SierraDB %s, which is too old: upgrade the server to %d.%d.0 or later",
		match[1], minServerMajor, minServerMinor)}
}
