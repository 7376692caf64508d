package sierradb

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
)

var identifyCommand = regexp.MustCompile(`^EIDENTIFY [0-9a-f]{32}$`)

func TestEachConnectionToADiscoveredNodeBeginsWithANewChallenge(t *testing.T) {
	c, follower, leader := startFakeCluster(t, nil)
	store := connectTo(t, Options{}, follower)
	awaitRouting(t, store, leader)
	leader.replace(c.node(1))
	awaitRouting(t, store, leader)

	challenges := map[string]bool{}
	for _, commands := range leader.history() {
		equal(t, identifyCommand.MatchString(commands[0]) && !challenges[commands[0]], true)
		challenges[commands[0]] = true
	}
	equal(t, len(challenges) > 1, true)
	equal(t, follower.count("EIDENTIFY"), 0)

	store.Close()
	eventually(t, func() bool { return follower.isIdle() && leader.isIdle() })
}

func TestOtherServersGetOnlyTheChallenge(t *testing.T) {
	for name, server := range map[string]answer{
		"another cluster": fakeCluster{id: "theirs", upSince: 1}.node(1),
		"another node":    fakeCluster{id: "ours", upSince: 1}.node(0),
		"another process": fakeCluster{id: "ours", upSince: 2}.node(1),
		"needs a login":   always("-NOAUTH Authentication required.\r\n"),
		"only OK":         always("+OK\r\n"),
		"an endless text": always("$999999999\r\n" + strings.Repeat("x", 1<<20)),
		"an echo":         func(words []string) string { return bulk(words[1] + words[1]) },
		"a black hole":    silence,
	} {
		t.Run(name, func(t *testing.T) {
			_, follower, foreign := startFakeCluster(t, nil)
			foreign.replace(server)
			store := connectTo(t, Options{}, follower)
			appendUntil(t, store, func() bool { return foreign.count("EIDENTIFY") > 0 })
			if name != "a black hole" {
				appendUntil(t, store, func() bool { return foreign.count("EIDENTIFY") > 1 })
			}
			store.Close()
			eventually(t, foreign.isIdle)
			for _, commands := range foreign.history() {
				equal(t, len(commands) == 1 && identifyCommand.MatchString(commands[0]), true)
			}
		})
	}
}

func TestServerThatTakesOverAVerifiedAddressGetsNoPassword(t *testing.T) {
	_, follower, leader := startFakeCluster(t, nil)
	store := connectTo(t, Options{}, follower)
	awaitRouting(t, store, leader)

	var challenges, others atomic.Int32
	leader.replace(func(words []string) string {
		if words[0] == "EIDENTIFY" {
			challenges.Add(1)
		} else {
			others.Add(1)
		}
		return "+OK\r\n"
	})
	appendUntil(t, store, func() bool { return challenges.Load() > 2 })
	equal(t, others.Load(), 0)
}

func TestRestartedNodeIsUsedAgain(t *testing.T) {
	c, follower, leader := startFakeCluster(t, nil)
	store := connectTo(t, Options{}, follower)
	awaitRouting(t, store, leader)
	c.upSince++
	leader.replace(c.node(1))
	follower.replace(c.node(0))
	awaitRouting(t, store, leader)
}

func TestDiscoveredNodeServesForFailover(t *testing.T) {
	_, follower, leader := startFakeCluster(t, nil)
	store := connectTo(t, Options{}, follower)
	awaitRouting(t, store, leader)
	follower.replace(always("-CLUSTERDOWN stopping\r\n"))
	must(store.ReadMany(within(t, time.Minute), "a", "b"))
	equal(t, leader.count("ESCAN"), 2)
}

func TestStoreFollowsItsListedAddressToAnotherServer(t *testing.T) {
	for _, successor := range []answer{singleServer, fakeCluster{id: "restored"}.node(0)} {
		_, listed, formerLeader := startFakeCluster(t, nil)
		store := connectTo(t, Options{}, listed)
		awaitRouting(t, store, formerLeader)
		listed.replace(successor)
		appendUntil(t, store, formerLeader.isIdle)
		awaitRouting(t, store, listed)
	}
}

func TestClusterThatFormsLaterIsDiscovered(t *testing.T) {
	c, follower, leader := startFakeCluster(t, nil)
	unjoined := c
	unjoined.id = ""
	var hasJoined atomic.Bool
	follower.replace(func(words []string) string {
		if hasJoined.Load() {
			return c.node(0)(words)
		}
		return unjoined.node(0)(words)
	})
	go func() {
		eventually(t, func() bool { return follower.count("HELLO") > 1 })
		equal(t, leader.count("")+follower.count("EAPPEND"), 0)
		hasJoined.Store(true)
	}()
	store := connectTo(t, Options{}, follower)
	awaitRouting(t, store, leader)
}

func TestLoadBalancerIsNotTakenForANode(t *testing.T) {
	c, _, leader := startFakeCluster(t, nil)
	balancer := listen(t, nil, silence)
	balancer.replace(c.node(1), c.node(0))
	store := connectTo(t, Options{}, balancer)
	second := session{store: store}
	defer second.close()
	must(second.send(t.Context(), command{"PING"}))
	awaitRouting(t, store, leader)
}

func TestListedAddressesArePreferred(t *testing.T) {
	for _, options := range []Options{{}, {WithoutDiscovery: true}} {
		c, follower, advertised := startFakeCluster(t, nil)
		mapped := listen(t, nil, c.node(1))
		store := connectTo(t, options, follower, mapped)
		awaitRouting(t, store, mapped)
		before := mapped.count("EAPPEND")
		must(store.Append(t.Context(), "a", Any, added))
		equal(t, mapped.count("EAPPEND"), before+1)
		equal(t, mapped.count("EIDENTIFY"), 0)
		if options.WithoutDiscovery {
			equal(t, advertised.count("")+follower.count("INFO cluster"), 0)
		}
	}
}

func TestUserWithoutINFOIsRoutedAmongTheListedAddresses(t *testing.T) {
	c, follower, leader := startFakeCluster(t, nil)
	for index, endpoint := range []*fakeEndpoint{follower, leader} {
		endpoint.replace(func(words []string) string {
			if words[0] == "INFO" {
				return "-NOPERM no\r\n"
			}
			return c.node(index)(words)
		})
	}
	awaitRouting(t, connectTo(t, Options{}, follower, leader), leader)
}

func TestSingleServerGetsNoDiscoveryTraffic(t *testing.T) {
	server := listen(t, nil, singleServer)
	store := connectTo(t, Options{}, server)
	appendUntil(t, store, func() bool { return server.count("EAPPEND") > 20 })
	store.Close()
	equal(t, len(server.history()), 1)
	equal(t, server.count("HELLO"), 1)
	equal(t, server.count("INFO"), 1) // for the release
}

func TestStoresOfAClientDiscoverUnlessTheyOptOut(t *testing.T) {
	_, follower, leader := startFakeCluster(t, nil)
	client := redis.NewClient(&redis.Options{Addr: follower.address, Protocol: 2})
	defer client.Close()
	discovering, restricted := New(client), Options{WithoutDiscovery: true}.New(client)
	defer discovering.Close()
	defer restricted.Close()
	awaitRouting(t, discovering, leader)

	atLeader, atFollower := leader.count("EAPPEND"), follower.count("EAPPEND")
	appendUntil(t, restricted, func() bool { return follower.count("EAPPEND") > atFollower+20 })
	equal(t, leader.count("EAPPEND"), atLeader)
}

type countingLimiter struct{ allowed, failed atomic.Int32 }

func (l *countingLimiter) Allow() error {
	l.allowed.Add(1)
	return nil
}

func (l *countingLimiter) ReportResult(result error) {
	if result != nil {
		l.failed.Add(1)
	}
}

func TestLimiterSeesOnlyTheRequestsOfTheApplication(t *testing.T) {
	c, follower, leader := startFakeCluster(t, nil)
	leader.replace(always("+OK\r\n"))
	var limiter countingLimiter
	store := must(ConnectWith(&redis.Options{Addr: follower.address, Limiter: &limiter}))
	defer store.Close()
	appendUntil(t, store, func() bool { return leader.count("EIDENTIFY") > 2 })
	leader.replace(c.node(1))
	awaitRouting(t, store, leader)

	equal(t, limiter.failed.Load(), 0)
	equal(t, int(limiter.allowed.Load()), follower.count("EAPPEND")+leader.count("EAPPEND"))
}

func TestDiscoveryWithTLS(t *testing.T) {
	certificates := httptest.NewTLSServer(nil)
	defer certificates.Close()
	c, follower, leader := startFakeCluster(t, certificates.TLS)
	connect := func() *Store {
		options := must(redis.ParseURL("rediss://:" + password + "@" + follower.address + "?dial_timeout=1m"))
		options.TLSConfig.RootCAs = certificates.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs
		store := must(ConnectWith(options))
		t.Cleanup(func() { store.Close() })
		return store
	}
	awaitRouting(t, connect(), leader)

	// The certificate does not have the name localhost.
	var handshakes atomic.Int32
	config := certificates.TLS.Clone()
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		handshakes.Add(1)
		return nil, nil
	}
	misnamed := listen(t, config, c.node(1))
	c.advertised[1] = strings.Replace(misnamed.address, "127.0.0.1", "localhost", 1)
	follower.replace(c.node(0))
	appendUntil(t, connect(), func() bool { return handshakes.Load() > 1 })
	equal(t, misnamed.count(""), 0)
}

func TestPeerKeepsOnlyAChosenServerName(t *testing.T) {
	for listed, want := range map[string]string{"db1": "db2", "cluster.example": "cluster.example", "": ""} {
		n := newNode(redis.Options{Addr: "db1:9090", TLSConfig: &tls.Config{ServerName: listed}})
		equal(t, n.newPeer("db2:9090", identity{}).settings.TLSConfig.ServerName, want)
		equal(t, n.settings.TLSConfig.ServerName, listed)
	}
}

func TestTopology(t *testing.T) {
	const info = "# Cluster\r\ncluster_nodes:4\r\n" +
		"cluster_node_0:state=up,up_since_millis=7,address=a:1,client_address=a:2,tls_address=a:3\r\n" +
		"cluster_node_1:state=up,up_since_millis=8,client_address=b:3,tls_address=b:3\r\n" +
		"cluster_node_2:state=down,up_since_millis=9,client_address=c:2,tls_address=\r\n" +
		"cluster_node_3:state=up,up_since_millis=9,client_address=d:2,tls_address=\r\n" +
		"cluster_refusal_3:fenced\r\n" +
		"cluster_partition_0:leader=1,leader_changes=5\r\ncluster_partition_1:leader=-1\r\ncluster_partition_2:x\r\n"
	plain, secure := parseTopology(greetingFrom(0), info, false), parseTopology(greetingFrom(0), info, true)
	equal(t, plain.nodes, map[int]reportedNode{0: {true, "7", "a:2"}, 1: {true, "8", ""}, 2: {false, "9", "c:2"}, 3: {}})
	equal(t, secure.nodes, map[int]reportedNode{0: {true, "7", "a:3"}, 1: {true, "8", "b:3"}, 2: {false, "9", ""}, 3: {}})
	equal(t, plain.leaders, map[int]int{0: 1, 1: noLeader})

	equal(t, plain.isCredible(), true)
	equal(t, parseTopology(greetingFrom(3), info, false).isCredible(), false)
	equal(t, parseTopology(greetingFrom(0), info+"cluster_refusal_1:fenced", false).isCredible(), false)
}

func TestRefreshIntervalDoubles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var schedule refreshSchedule
		var seconds []int
		for second := range 100 {
			if second == 95 || second == 96 {
				schedule.hasten()
			}
			if schedule.begin() {
				seconds = append(seconds, second)
				schedule.end()
			}
			time.Sleep(time.Second)
		}
		equal(t, seconds, []int{0, 1, 3, 7, 15, 31, 61, 91, 95, 96, 98})
	})
}
