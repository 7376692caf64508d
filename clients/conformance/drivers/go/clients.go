package main

import (
	"context"
	"sync"
	"time"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
)

// A namedClient is a further client, which the operation connect has created.
type namedClient struct {
	store   *sierradb.Store
	timeout time.Duration
}

// namedClients maps a name to a namedClient.
var namedClients sync.Map

// connect also reads a stream, because a store connects on first use.
func (c call) connect(ctx context.Context) error {
	var urls []string
	for _, address := range c.Addresses {
		urls = append(urls, "redis://"+address)
	}
	client := namedClient{store: must(sierradb.Connect(urls...)), timeout: time.Duration(c.TimeoutMillis) * time.Millisecond}
	namedClients.Store(c.Client, client)
	ctx, cancel := context.WithTimeout(ctx, client.timeout)
	defer cancel()
	_, err := client.store.Read(ctx, "connect")
	return err
}

// run performs the operation with the client that the request names, or else with the default one.
func (c call) run(ctx context.Context) error {
	if named, exists := namedClients.Load(c.Client); exists && c.Operation != "connect" {
		client := named.(namedClient)
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, client.timeout)
		defer cancel()
		c.store = client.store
	}
	return operations[c.Operation](c, ctx)
}
