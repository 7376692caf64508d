package sierradb

import (
	"fmt"
	"strings"
	"testing"
)

// descent returns a single server's store with an id and its ancestors.
func descent(ids ...string) lineage { return lineage{storeID: ids[0], ancestors: ids[1:]} }

func TestClassificationOfANode(t *testing.T) {
	restored, oldCluster := descent("b", "a"), lineage{clusterID: "x"}
	for name, test := range map[string]struct {
		own, other       lineage
		left             []lineage
		isAtKnownAddress bool
		want             relation
	}{
		"same id":                    {own: restored, other: restored, want: ownStore},
		"descendant":                 {own: restored, other: descent("d", "c", "b", "a"), want: successor},
		"second restore":             {own: restored, other: descent("c", "a"), want: successor},
		"ancestor":                   {own: descent("c", "b", "a"), other: restored, want: unrelated},
		"left sibling":               {own: restored, other: descent("c", "a"), left: []lineage{descent("c")}, want: unrelated},
		"after a store without id":   {own: restored, other: descent("c", "b"), left: []lineage{{}}, want: successor},
		"wiped":                      {own: restored, other: descent("z"), isAtKnownAddress: true, want: unrelated},
		"upgraded node":              {own: oldCluster, other: lineage{storeID: "a", clusterID: "x"}, want: ownStore},
		"old node":                   {own: lineage{storeID: "a", clusterID: "x"}, other: oldCluster, want: ownStore},
		"old single server":          {own: restored, want: ownStore},
		"old store at a new address": {own: restored, other: oldCluster, want: unrelated},
		"old store at own address":   {own: restored, other: oldCluster, isAtKnownAddress: true, want: successor},
		"old store that was left": {
			own: restored, other: oldCluster, left: []lineage{oldCluster}, isAtKnownAddress: true, want: unrelated,
		},
	} {
		t.Run(name, func(t *testing.T) {
			choice := storeChoice{own: &test.own, left: test.left}
			equal(t, choice.classify(greeting{lineage: test.other}, test.isAtKnownAddress), test.want)
		})
	}
}

func TestEmptyIDMeansNotReady(t *testing.T) {
	for _, hello := range [][]any{{"store_id", ""}, {"node", int64(0), "num_partitions", int64(1), "cluster_id", ""}} {
		equal(t, new(storeChoice).classify(greetingOf(hello), true), notReady)
	}
}

// votesFor takes a word for each address: a store's id, or "old:" and the id of a cluster of 0.11.0.
func votesFor(stores string) []vote {
	var votes []vote
	for i, id := range strings.Fields(stores) {
		store := lineage{storeID: id, clusterID: id}
		if clusterID, isOld := strings.CutPrefix(id, "old:"); isOld {
			store = lineage{clusterID: clusterID}
		}
		votes = append(votes, vote{address: fmt.Sprint("host", i), store: store})
	}
	return votes
}

func TestChoiceOfTheFirstStore(t *testing.T) {
	for stores, want := range map[string]string{"a": "a", "b a a": "a", "b old:a a": "a", "b old:a": "b", "old:a b": "a"} {
		equal(t, must(chooseFirstStore(votesFor(stores))).String(), want)
	}
	_, err := chooseFirstStore(votesFor("old:c a b b a"))
	contains(t, err.Error(),
		"the listed addresses lead to different stores: a at host1, b at host2. List only the nodes of one store")

	equal(t, isDecided(votesFor("a a"), 1), true)
	equal(t, isDecided(votesFor("a a b"), 1), false)
	equal(t, isDecided(votesFor("a"), 1), false)
}

func TestChoiceOfASuccessor(t *testing.T) {
	for _, test := range []struct {
		stores                  string
		ownNodeAnswers, follows bool
	}{{"a a", true, true}, {"a", true, false}, {"a b", true, false}, {"a", false, true}, {"", false, false}} {
		_, follows := chooseSuccessor(votesFor(test.stores), 2, test.ownNodeAnswers)
		equal(t, follows, test.follows)
	}
}
