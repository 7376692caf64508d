package sierradb

import (
	"errors"
	"fmt"
)

const maxReasonRunes = 256

// A settlement is what a member's poll says about the previous page.
type settlement struct {
	token      string
	rejections []rejection
	holds      []streamKey // the streams that the group must neither deliver nor move
}

func (s settlement) arguments() command {
	words := command{"ACK", s.token}
	for _, r := range s.rejections {
		words = append(words, "REJECT", r.partition, r.sequence)
		words = append(words, r.arguments()...)
	}
	for _, held := range s.holds {
		words = append(words, "HOLD", held.partition, held.stream)
	}
	return words
}

// A rejection returns an event and the later events of its stream to the group.
type rejection struct {
	partition, sequence int64
	failure             error // nil for a release
}

func rejectionOf(event Event, failure error) rejection {
	return rejection{partition: event.Partition, sequence: event.Sequence, failure: failure}
}

// arguments returns the reason and the option of REJECT.
func (r rejection) arguments() command {
	if r.failure == nil {
		return command{"", "RELEASE"}
	}
	words := command{fmt.Sprintf("%.*s", maxReasonRunes, r.failure)}
	if chosen, ok := errors.AsType[*redeliveryError](r.failure); ok {
		words = append(words, chosen.option...)
	}
	return words
}
