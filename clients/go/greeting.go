package sierradb

import (
	"context"

	"github.com/redis/go-redis/v9"
)

// A greeting is what a server says about itself in its reply to HELLO.
type greeting struct {
	isNode     bool   // false for a single server
	clusterID  string // empty for a single server, and for a node that is fenced or has not joined
	index      int
	partitions int
}

func greetingOf(reply any) greeting {
	index, isNode := optionalField(reply, "node").(int64)
	clusterID, _ := optionalField(reply, "cluster_id").(string)
	partitions, _ := optionalField(reply, "num_partitions").(int64)
	if !isNode || partitions < 1 || partitions > maxPartitions {
		return greeting{}
	}
	return greeting{isNode: true, clusterID: clusterID, index: int(index), partitions: int(partitions)}
}

// A greetingHook observes the HELLO of go-redis, so that recognizing a cluster needs no request.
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
