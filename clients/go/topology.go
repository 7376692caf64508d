package sierradb

import (
	"strconv"
	"strings"
)

const (
	noLeader = -1
	// maxPartitions follows from the 16 bits of a partition key's hash.
	maxPartitions = 1 << 16
)

// A topology holds the nodes and leaders of a cluster, as one node has reported them in INFO cluster.
type topology struct {
	clusterID string
	reporter  int
	nodes     map[int]reportedNode
	leaders   map[int]int // node indexes, by partition
}

type reportedNode struct {
	isUp    bool // false also for a node that the cluster refuses
	upSince string
	address string // empty if the node accepts only the other kind of connection
}

func parseTopology(reporter greeting, info string, usesTLS bool) topology {
	t := topology{
		clusterID: reporter.clusterID,
		reporter:  reporter.index,
		nodes:     map[int]reportedNode{},
		leaders:   map[int]int{},
	}
	for line := range strings.Lines(info) {
		name, fields, _ := strings.Cut(strings.TrimSpace(line), ":")
		if index, ok := numberAfter(name, "cluster_node_"); ok {
			t.nodes[index] = reportedNode{
				isUp:    infoField(fields, "state") == "up",
				upSince: infoField(fields, "up_since_millis"),
				address: advertisedAddress(fields, usesTLS),
			}
		} else if index, ok := numberAfter(name, "cluster_refusal_"); ok { // follows the node's line
			t.nodes[index] = reportedNode{}
		} else if partition, ok := numberAfter(name, "cluster_partition_"); ok {
			if leader, err := strconv.Atoi(infoField(fields, "leader")); err == nil {
				t.leaders[partition] = leader
			}
		}
	}
	return t
}

func numberAfter(name, prefix string) (int, bool) {
	digits, hasPrefix := strings.CutPrefix(name, prefix)
	if !hasPrefix {
		return 0, false
	}
	number, err := strconv.Atoi(digits)
	return number, err == nil
}

func infoField(fields, name string) string {
	for field := range strings.SplitSeq(fields, ",") {
		if key, value, _ := strings.Cut(field, "="); key == name {
			return value
		}
	}
	return ""
}

func advertisedAddress(fields string, usesTLS bool) string {
	secure, preferred := infoField(fields, "tls_address"), infoField(fields, "client_address")
	switch {
	case usesTLS:
		return secure
	case preferred == secure:
		return ""
	default:
		return preferred
	}
}

// isCredible returns false if the reporter is fenced, has not joined, or is cut off and takes working nodes for down.
func (t topology) isCredible() bool {
	up := 0
	for _, n := range t.nodes {
		if n.isUp {
			up++
		}
	}
	return t.clusterID != "" && t.nodes[t.reporter].isUp && 2*up >= len(t.nodes)
}

func (t topology) identityOf(index int) identity {
	return identity{clusterID: t.clusterID, index: index, upSince: t.nodes[index].upSince}
}
