package sierradb

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
)

// withStore adds the id of a store and those of its ancestors to a server's reply to HELLO.
func withStore(server answer, id string, ancestors ...string) answer {
	return func(words []string) string {
		reply := server(words)
		if words[0] != "HELLO" {
			return reply
		}
		fields := int(reply[1] - '0')
		return fmt.Sprintf("%%%d%s+store_id\r\n%s+store_ancestors\r\n*%d\r\n%s",
			fields+2, reply[2:], bulk(id), len(ancestors), strings.Join(mapSlice(ancestors, bulk), ""))
	}
}

func serverOf(id string, ancestors ...string) answer {
	return withStore(singleServer, id, ancestors...)
}

// startClusterOf returns a store that lists only the follower, and has discovered the leader.
func startClusterOf(t *testing.T, id string) (c fakeCluster, store *Store, listed, leader *fakeEndpoint) {
	c, listed, leader = startFakeCluster(t, nil)
	listed.replace(withStore(c.node(0), id))
	leader.replace(withStore(c.node(1), id))
	store = connectTo(t, Options{}, listed)
	awaitRouting(t, store, leader)
	return c, store, listed, leader
}

// awaitFailure appends until an error has a text. An endpoint may acknowledge or lose an append as it is replaced.
func awaitFailure(t *testing.T, store *Store, text string) {
	t.Helper()
	eventually(t, func() bool {
		_, err := store.Append(within(t, 100*time.Millisecond), "a", Any, added)
		return strings.Contains(fmt.Sprint(err), text) && !errorAs[*RetryTimeoutError](t, err).OutcomeUnknown
	})
}

var wrongPassword = always("-WRONGPASS no\r\n")

func TestWipedServerGetsNoRequest(t *testing.T) {
	for name, connect := range map[string]func(*redis.Client) *Store{
		"URL":          func(client *redis.Client) *Store { return must(Connect("redis://" + client.Options().Addr)) },
		"client":       func(client *redis.Client) *Store { return New(client) },
		"other client": func(client *redis.Client) *Store { return New(struct{ *redis.Client }{client}) },
	} {
		t.Run(name, func(t *testing.T) {
			log, server := captureLog(t), listen(t, nil, serverOf("a"))
			client := redis.NewClient(&redis.Options{Addr: server.address})
			defer client.Close()
			store := connect(client)
			must(store.Append(t.Context(), "a", Any, added))

			server.replace(serverOf("z"))
			const message = "leads to store z, but this client uses store a. If the store was replaced on purpose, restart"
			awaitFailure(t, store, message)
			consumer := session{store: store}
			_, err := consumer.send(t.Context(), command{"EFEED"})
			contains(t, err.Error(), message)
			equal(t, server.count("EAPPEND")+server.count("EFEED"), 1)

			server.replace(serverOf("a"))
			must(store.Append(t.Context(), "a", Any, added))
			server.replace(serverOf("b", "a"))
			must(store.Append(t.Context(), "a", Any, added))
			server.replace(serverOf("a"))
			awaitFailure(t, store, "leads to store a, but this client uses store b")
			store.Close()
			equal(t, len(regexp.MustCompile(`msg="sierradb: [^"]*`+message).FindAllString(log.String(), -1)), 1)
			contains(t, log.String(), "from=a to=b")
		})
	}
}

func TestForeignAddressIsSkipped(t *testing.T) {
	for _, server := range []answer{serverOf("z"), serverOf(""), wrongPassword} {
		foreign, first, second := listen(t, nil, server), listen(t, nil, serverOf("a")), listen(t, nil, serverOf("a"))
		store := connectTo(t, Options{}, foreign, first, second)
		for range 2 {
			first, second = second, first
			first.replace(serverOf("a"))
			second.replace(serverOf("y"))
			must(store.Append(within(t, time.Minute), "a", Any, added))
		}
		equal(t, foreign.count("EAPPEND"), 0)
	}
}

func TestSilentAddressDoesNotPreventTheStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := scriptedStore(frozen, healthy)
		defer store.Close()
		store.cluster.choice = storeChoice{}
		_, err := store.Append(within(t, voteTimeout+time.Millisecond), "a", Any, added)
		errorIs(t, err, nil)
	})
}

func TestErrorNamesBothStoresWhileTheOwnNodesAreDown(t *testing.T) {
	first, second, foreign := listen(t, nil, serverOf("a")), listen(t, nil, serverOf("a")), listen(t, nil, serverOf("z"))
	store := connectTo(t, Options{}, first, second, foreign)
	first.replace(serverOf(""))
	second.replace(serverOf(""))
	const message = " leads to store z, but this client uses store a"
	awaitFailure(t, store, "has not joined its cluster; "+foreign.address+message)
}

func TestTieFailsTheCall(t *testing.T) {
	first, second := listen(t, nil, serverOf("a")), listen(t, nil, serverOf("z"))
	store := must(Connect("redis://"+first.address, "redis://"+second.address))
	defer store.Close()
	_, err := store.Append(t.Context(), "a", Any, added)
	contains(t, errorAs[*Error](t, err).Message, "a at "+first.address+", z at "+second.address)
	equal(t, first.count("EAPPEND")+second.count("EAPPEND"), 0)
}

func TestPasswordThatAllAddressesRejectIsFinal(t *testing.T) {
	first, second := listen(t, nil, serverOf("a")), listen(t, nil, serverOf("a"))
	running := connectTo(t, Options{}, first, second)
	starting := must(Connect("redis://:wrong@"+first.address, "redis://:wrong@"+second.address))
	defer starting.Close()
	first.replace(wrongPassword)
	second.replace(wrongPassword)
	for _, store := range []*Store{running, starting} {
		_, err := store.Read(within(t, time.Minute), "a")
		equal(t, err, error(&Error{"WRONGPASS", "no"}))
	}
}

func TestStartWaitsForItsNodeAlthoughAnotherAddressRejectsTheLogin(t *testing.T) {
	foreign, own := listen(t, nil, wrongPassword), listen(t, nil, silence)
	own.replace(serverOf(""), serverOf("a"), serverOf("a"), serverOf("a"))
	connectTo(t, Options{}, foreign, own)
}

func TestLoginInOnConnectPrecedesTheCheck(t *testing.T) {
	server := listen(t, nil, silence)
	needsLogin := func(server answer) answer {
		isLoggedIn := false
		return func(words []string) string {
			if isLoggedIn = isLoggedIn || words[0] == "AUTH"; !isLoggedIn {
				return "-NOAUTH no\r\n"
			}
			return server(words)
		}
	}
	server.replace(needsLogin(serverOf("a")))
	login := func(ctx context.Context, conn *redis.Conn) error { return conn.Auth(ctx, password).Err() }
	store := must(ConnectWith(&redis.Options{Addr: server.address, OnConnect: login}))
	defer store.Close()
	must(store.Append(t.Context(), "a", Any, added))
	server.replace(needsLogin(serverOf("z")), serverOf("z"), serverOf("z"))
	awaitFailure(t, store, "leads to store z")
	equal(t, server.count("EAPPEND"), 1)
}

func TestStoreStaysWithItsClusterAndReturnsToTheListedAddress(t *testing.T) {
	for _, replacement := range []answer{serverOf("z"), wrongPassword} {
		c, store, listed, leader := startClusterOf(t, "a")
		listed.replace(replacement)
		must(store.ReadMany(within(t, time.Minute), "a", "b"))
		equal(t, []int{listed.count("ESCAN"), leader.count("ESCAN")}, []int{0, 2})

		listed.replace(withStore(c.node(0), "a"))
		appendUntil(t, store, func() bool { return store.cluster.currentNode().isListed() })
	}
}

func TestStoreLeavesItsDiscoveredNodesForASuccessor(t *testing.T) {
	_, store, listed, formerLeader := startClusterOf(t, "a")
	consumer := session{store: store, node: store.cluster.allNodes()[1]}
	consumer.conn = consumer.node.open(0)
	must(consumer.send(t.Context(), command{"PING"}))
	listed.replace(serverOf("b", "a"))
	appendUntil(t, store, formerLeader.isIdle)
	awaitRouting(t, store, listed)
}

func TestWorkingConnectionKeepsTheStoreBehindALoadBalancer(t *testing.T) {
	balancer := listen(t, nil, serverOf("a"))
	store := connectTo(t, Options{}, balancer)
	balancer.mu.Lock()
	balancer.accept = func() answer { return serverOf("b", "a") }
	balancer.mu.Unlock()
	consumer := session{store: store}
	_, err := consumer.send(t.Context(), command{"PING"})
	contains(t, err.Error(), "leads to store b")
	store.reviewStore()
	equal(t, store.cluster.choice.own.storeID, "a")
}
