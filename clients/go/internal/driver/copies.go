package main

import (
	"errors"
	"reflect"
	"sync/atomic"

	"concordkv.invalid/concordkv.git/clients/go/concord"
)

// countedCopy counts the notifications after which its pairs differ.
type countedCopy struct {
	*concord.LocalCopy
	changes atomic.Int64
}

func openCopy(client *concord.Client, prefix string, limits []string) (*countedCopy, error) {
	var options []concord.CopyOption
	for _, limit := range limits {
		options = append(options, concord.MaxBytes(number(limit)))
	}
	local, err := client.LocalCopy(ctx, concord.Prefix(prefix), options...)
	if err != nil {
		return nil, err
	}
	c := &countedCopy{LocalCopy: local}
	changed, last := c.Changed(), c.Pairs()
	go func() {
		for !errors.Is(c.Stale(), concord.ErrClosed) {
			<-changed
			changed = c.Changed()
			if pairs := c.Pairs(); !reflect.DeepEqual(pairs, last) {
				last = pairs
				c.changes.Add(1)
			}
		}
	}()
	return c, nil
}

func (c *countedCopy) ask(command string) []string {
	switch command {
	case "stale":
		return one(c.Stale() != nil)
	case "changes":
		return one(c.changes.Load())
	}
	return pairs(c.Pairs())
}
