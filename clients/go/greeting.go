package sierradb

import (
	"context"

	"github.com/redis/go-redis/v9"
)

// A greeting is what a server says about itself in its reply to HELLO.
type greeting struct {
	lineage
	isNotReady bool // whether the node is fenced or has not joined
	isNode     bool // false for a single server
	index      int
	partitions int
}

func greetingOf(reply any) greeting {
	storeID, hasStoreID := optionalField(reply, "store_id").(string)
	g := greeting{storeID: storeID, isNotReady: hasStoreID && storeID == ""}
	ancestors, _ := optionalField(reply, "store_ancestors").([]any)
	for _, ancestor := range ancestors {
		if id, ok := ancestor.(string); ok {
			g.ancestors = append(g.ancestors, id)
		}
	}

	index, isNode := optionalField(reply, "node").(int64)
	partitions, _ := optionalField(reply, "num_partitions").(int64)
	if isNode && partitions >= 1 && partitions <= maxPartitions {
		clusterID, hasClusterID := optionalField(reply, "cluster_id").(string)
		g.isNode, g.clusterID, g.index, g.partitions = true, clusterID, int(index), int(partitions)
		g.isNotReady = g.isNotReady || (hasClusterID && clusterID == "")
	}
	return g
}

// requestGreeting sends HELLO. A server that does not know the command, such as a proxy, counts as a single server
// without an id.
func requestGreeting(ctx context.Context, pipe redis.Pipeliner) (greeting, error) {
	replies, err := pipeline(ctx, pipe, []command{{"HELLO"}})
	switch {
	case err == nil:
		return greetingOf(replies[0]), nil
	case hasCode(err, "NOAUTH"): // the text of the reply is about the syntax of HELLO
		return greeting{}, &Error{Code: "NOAUTH", Message: "Authentication required."}
	case hasCode(err, "ERR") && !isRetryable(err):
		return greeting{}, nil
	default:
		return greeting{}, causeOf(err)
	}
}

// A greetingHook observes the HELLO of go-redis, so that recognizing a store needs no request.
type greetingHook struct{ greeted func(greeting) }

func (greetingHook) DialHook(next redis.DialHook) redis.DialHook { return next }

func (h greetingHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, command redis.Cmder) error {
		err := next(ctx, command)
		if hello, ok := command.(*redis.MapStringInterfaceCmd); ok && err == nil && hello.Name() == "hello" {
			h.greeted(greetingOf(hello.Val()))
		}
		return err
	}
}

func (greetingHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}
