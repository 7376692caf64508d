//go:build unix

package sierradb

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	clusterSize       = 3
	clusterPartitions = 6
)

// A realCluster runs three servers with a password.
type realCluster struct {
	launcher, dir  string
	clients, peers []string
	processes      [clusterSize]*exec.Cmd
}

func startRealCluster(t *testing.T) *realCluster {
	launcher := os.Getenv("SERVER_LAUNCHER")
	if launcher == "" {
		t.Skip("needs the path of bin/sierradb in SERVER_LAUNCHER")
	}
	addresses := claimAddresses(t, 2*clusterSize)
	c := &realCluster{launcher: launcher, dir: t.TempDir(), clients: addresses[:clusterSize], peers: addresses[clusterSize:]}
	for index := range clusterSize {
		c.start(t, index)
	}
	return c
}

// claimAddresses listens on the last of 200 ports, as Java's TestPorts does, and returns the first ones.
// Outgoing connections could take an ephemeral port.
func claimAddresses(t *testing.T, count int) []string {
	for last := 31_999; last > 20_000; last -= 200 {
		claim, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", last))
		if err != nil {
			continue
		}
		t.Cleanup(func() { claim.Close() })
		addresses := make([]string, count)
		for i := range addresses {
			addresses[i] = fmt.Sprintf("127.0.0.1:%d", last-199+i)
		}
		return addresses
	}
	t.Fatal("all ranges of ports are taken")
	return nil
}

func (c *realCluster) start(t *testing.T, index int) {
	server := exec.Command(c.launcher, "--dir", filepath.Join(c.dir, strconv.Itoa(index)),
		"--node-index", strconv.Itoa(index), "--node-count", strconv.Itoa(clusterSize),
		"--client-address", c.clients[index], "--admin-address", "off",
		"--cluster-address", c.peers[index], "--peers", strings.Join(c.peers, ","))
	server.Env = append(os.Environ(), "SIERRA_ACCESS_PASSWORD="+password,
		"SIERRA_PARTITION_COUNT="+strconv.Itoa(clusterPartitions), "SIERRA_JAVA_OPTS=-XX:TieredStopAtLevel=1")
	var log strings.Builder
	server.Stdout, server.Stderr, server.WaitDelay = &log, &log, time.Second
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	c.processes[index] = server
	t.Cleanup(func() {
		kill(server)
		if t.Failed() {
			t.Logf("node %d:\n%s", index, &log)
		}
	})
}

func kill(server *exec.Cmd) {
	server.Process.Kill()
	server.Wait()
}

// A forwardingCounter counts the appends that a node has forwarded to the leader.
type forwardingCounter struct {
	redirect
	count *atomic.Int64
}

func (h forwardingCounter) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, commands []redis.Cmder) error {
		err := next(ctx, commands)
		if first, ok := commands[0].(singleAttempt); ok && optionalField(first.Val(), "leader") != nil {
			h.count.Add(1)
		}
		return err
	}
}

// counters append consecutive numbers to streams of all partitions, without an expected version.
type counters struct {
	store     *Store
	streams   [clusterPartitions]string
	next      int
	forwarded atomic.Int64
}

func newCounters(t *testing.T, address string) *counters {
	client := redis.NewClient(&redis.Options{Addr: address, Password: password})
	c := &counters{store: New(client)}
	client.AddHook(forwardingCounter{count: &c.forwarded})
	t.Cleanup(func() {
		c.store.Close()
		client.Close()
	})
	for i := range 100 {
		stream := fmt.Sprintf("counter-{%d}", i)
		c.streams[routeToStreams(stream).partition(clusterPartitions)] = stream
	}
	return c
}

func (c *counters) count(t *testing.T, numbers int) {
	var writers sync.WaitGroup
	for _, stream := range c.streams {
		writers.Go(func() {
			for number := c.next; number < c.next+numbers; number++ {
				_, err := c.store.Append(within(t, 2*time.Minute), stream, Any, NewEvent{Name: "Counted", Data: number})
				errorIs(t, err, nil)
			}
		})
	}
	writers.Wait()
	c.next += numbers
	if t.Failed() {
		t.FailNow()
	}
}

// awaitRouting counts until the store routes to all nodes, and no node forwards an append.
func (c *counters) awaitRouting(t *testing.T) {
	eventually(t, func() bool {
		c.forwarded.Store(0)
		c.count(t, 5)
		c.store.cluster.mu.Lock()
		defer c.store.cluster.mu.Unlock()
		return c.forwarded.Load() == 0 && len(c.store.cluster.targets) == clusterSize
	})
}

// countThrough causes a fault while the writers are running.
func (c *counters) countThrough(t *testing.T, fault func()) {
	var done atomic.Bool
	go func() {
		fault()
		done.Store(true)
	}()
	for !done.Load() {
		c.count(t, 10)
	}
	c.count(t, 10)
}

// otherLeader returns a node other than the listed node 0, which leads a partition if possible.
func (c *counters) otherLeader() int {
	c.store.cluster.mu.Lock()
	defer c.store.cluster.mu.Unlock()
	return max(1, slices.Max(c.store.cluster.leaders))
}

func TestClusterKeepsTheOrderThroughLeaderChanges(t *testing.T) {
	servers := startRealCluster(t)
	c := newCounters(t, servers.clients[0])
	c.awaitRouting(t)

	leader := c.otherLeader()
	c.countThrough(t, func() { servers.processes[leader].Process.Signal(syscall.SIGSTOP) })
	kill(servers.processes[leader])
	servers.start(t, leader)
	c.awaitRouting(t)

	c.countThrough(t, func() { kill(servers.processes[0]) }) // the only listed node

	for partition, stream := range c.streams {
		events := must(c.store.Read(within(t, time.Minute), stream))
		equal(t, len(events), c.next)
		for number, event := range events {
			equal(t, string(event.Payload), strconv.Itoa(number))
			equal(t, event.Partition, int64(partition))
		}
	}
}
