package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"concordkv.invalid/concordkv.git/clients/go/concord"
)

// useKeys runs the commands that read and write keys, and passes on all others.
func useKeys(client *concord.Client, command string, words []string) (_ []string, err error) {
	switch command {
	case "put":
		var options []concord.PutOption
		if len(words) > 2 {
			options = append(options, concord.WithTTL(seconds(words[2])))
		}
		_, err = client.Put(ctx, words[0], []byte(words[1]), keyed(options...)...)
	case "attach":
		_, err = client.Put(ctx, words[1], []byte(words[2]), concord.WithLease(handles[words[0]].(*concord.Lease).ID()))
	case "put_many":
		return putMany(client, words), nil
	case "get":
		kv, err := client.Get(ctx, words[0], concord.AtRevision(numberAt(words, 1)))
		if errors.Is(err, concord.ErrKeyNotFound) {
			return nil, nil
		}
		return one(string(kv.Value)), err
	case "add":
		return single(client.Add(ctx, words[0], number(words[1]), keyed(addOptions(words[2:])...)...))
	case "race":
		return single(race(client, number(words[0]), number(words[1]), words[2:]))
	case "get_many":
		return getMany(client, words)
	case "delete":
		_, err = client.Delete(ctx, words[0], keyed[concord.DeleteOption]()...)
	case "delete_range":
		return single(client.DeleteRange(ctx, concord.Prefix(words[0]), keyed[concord.DeleteOption]()...))
	case "count":
		return single(client.Count(ctx, concord.Prefix(words[0])))
	case "revision":
		return single(client.Revision(ctx))
	case "range":
		limit, at := number(words[1]), concord.AtRevision(numberAt(words, 2))
		return collect(client.Scan(ctx, concord.Prefix(words[0]), concord.Limit(limit), concord.PageSize(limit), at))
	case "list":
		return collect(client.Scan(ctx, concord.Prefix(words[0]), concord.AtRevision(numberAt(words, 1))))
	case "batch":
		return batch(client, words)
	case "transact", "transact_across":
		return transact(client, command == "transact_across", words)
	default:
		return coordinate(client, command, words)
	}
	return nil, err
}

// keyed adds the key of the current command to its options.
func keyed[O any](options ...O) []O {
	for _, key := range chosen {
		options = append(options, any(key).(O))
	}
	return options
}

func putMany(client *concord.Client, words []string) (results []string) {
	var pairs []concord.Pair
	for _, word := range words {
		key, value, _ := strings.Cut(word, "=")
		pairs = append(pairs, concord.Pair{Key: key, Value: []byte(value)})
	}
	all, err := client.PutMany(ctx, pairs)
	if err != nil {
		results = append(results, "failed")
	}
	for _, result := range all {
		if result.Err != nil {
			results = append(results, kindOf(result.Err))
		} else {
			results = append(results, fmt.Sprint(result.Revision))
		}
	}
	return results
}

func getMany(client *concord.Client, keys []string) (results []string, _ error) {
	found, err := client.GetMany(ctx, keys...)
	for _, kv := range found {
		if kv == nil {
			results = append(results, "-")
		} else {
			results = append(results, pair(*kv))
		}
	}
	return results, err
}

func collect(scan iter.Seq2[concord.KeyValue, error]) (results []string, _ error) {
	for kv, err := range scan {
		if err != nil {
			return nil, err
		}
		results = append(results, pair(kv))
	}
	return results, nil
}

func parseStep(step string) (verb, key, value string) {
	verb, rest, _ := strings.Cut(step, ":")
	key, value, _ = strings.Cut(rest, "=")
	return verb, key, value
}

func batch(client *concord.Client, steps []string) (_ []string, err error) {
	var txn concord.Txn
	for _, step := range steps {
		switch verb, key, value := parseStep(step); verb {
		case "if":
			txn.If = append(txn.If, concord.ValueIs(key, []byte(value)))
		case "get":
			txn.Then = append(txn.Then, concord.OpGet(key))
		case "scan":
			txn.Then = append(txn.Then, concord.OpScan(concord.Prefix(key)))
		case "put":
			txn.Then = append(txn.Then, concord.OpPut(key, []byte(value)))
		case "delete":
			txn.Then = append(txn.Then, concord.OpDelete(concord.Key(key)))
		}
	}
	var result concord.TxnResult
	if chosen != nil {
		result, err = client.TxnWith(ctx, txn, chosen[0])
	} else if txn.If == nil {
		result, err = client.Batch(ctx, txn.Then...)
	} else {
		result, err = client.Txn(ctx, txn)
	}
	results := one(result.Succeeded)
	for _, each := range result.Results {
		results = append(results, pairs(each.KeyValues)...)
	}
	return results, err
}

func transact(client *concord.Client, across bool, steps []string) (results []string, err error) {
	ctx, limited := ctx, len(steps) > 0 && strings.HasPrefix(steps[0], "within:")
	if limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, millis(strings.TrimPrefix(steps[0], "within:")))
		defer cancel()
		steps = steps[1:]
	}
	run := func(tx *concord.Tx, all *concord.Keyspaces) error {
		results = nil
		for _, step := range steps {
			step, ignored := strings.CutPrefix(step, "try:")
			verb, key, value := parseStep(step)
			if verb == "in" {
				tx = all.In(key)
				continue
			}
			found, err := runStep(tx, verb, key, value)
			if ignored {
				continue
			} else if err != nil {
				return err
			}
			results = append(results, pairs(found)...)
		}
		return nil
	}
	inAll := func(all *concord.Keyspaces) error { return run(nil, all) }
	inOne := func(tx *concord.Tx) error { return run(tx, nil) }
	switch {
	case across && chosen != nil:
		err = client.TransactAcrossWith(ctx, inAll, chosen[0])
	case across:
		err = client.TransactAcross(ctx, inAll)
	case chosen != nil:
		err = client.TransactWith(ctx, inOne, chosen[0])
	default:
		err = client.Transact(ctx, inOne)
	}
	if limited && errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, concord.ErrOutcomeUnknown) {
		err = errors.Join(errLimit, err)
	}
	return results, err
}

// race returns the number of runs of all transactions.
func race(client *concord.Client, callers, rounds int64, steps []string) (_ int64, err error) {
	var runs atomic.Int64
	results := make(chan error)
	for caller := range callers {
		own := slices.Clone(steps)
		if caller%2 == 1 {
			slices.Reverse(own)
		}
		run := func(tx *concord.Tx) error {
			runs.Add(1)
			for _, step := range own {
				verb, key, value := parseStep(step)
				if _, err := runStep(tx, verb, key, value); err != nil {
					return err
				}
			}
			return nil
		}
		go func() {
			var err error
			for round := int64(0); round < rounds && err == nil; round++ {
				err = client.Transact(ctx, run)
			}
			results <- err
		}()
	}
	for range callers {
		err = cmp.Or(err, <-results)
	}
	return runs.Load(), err
}

func addOptions(words []string) (all []concord.AddOption) {
	for i, bound := range []func(int64) concord.Bound{concord.Min, concord.Max} {
		if i < len(words) && words[i] != "-" {
			all = append(all, bound(number(words[i])))
		}
	}
	if len(words) > 2 {
		if kind, value, _ := strings.Cut(words[2], "/"); kind == "ttl" {
			all = append(all, concord.WithTTL(seconds(value)))
		} else if kind == "lease" {
			all = append(all, concord.WithLease(handles[value].(*concord.Lease).ID()))
		}
	}
	return all
}

func runStep(tx *concord.Tx, verb, key, value string) ([]concord.KeyValue, error) {
	switch verb {
	case "scan":
		return tx.Scan(concord.Prefix(key))
	case "put":
		return nil, tx.Put(key, []byte(value))
	case "delete":
		return nil, tx.Delete(key)
	case "sum":
		words := strings.Split(value, ",")
		return nil, tx.Add(key, number(words[0]), addOptions(words[1:])...)
	case "fail":
		return nil, errOfBlock
	case "sleep":
		time.Sleep(millis(key))
		return nil, nil
	case "fetch":
		all, err := tx.GetMany(strings.Split(key, ",")...)
		var found []concord.KeyValue
		for _, kv := range all {
			if kv != nil {
				found = append(found, *kv)
			}
		}
		return found, err
	case "guard":
		return nil, tx.Guard(handles[key].(concord.Holder))
	}
	kv, err := tx.Get(key)
	switch missing := errors.Is(err, concord.ErrKeyNotFound); {
	case missing && verb == "add":
		return nil, tx.Put(key, []byte(value))
	case err == nil && verb == "unless":
		return nil, errOfBlock
	case err == nil && verb == "result":
		return nil, tx.SetResult(kv.Value)
	case missing:
		return nil, nil
	case err == nil && verb == "add":
		return nil, tx.Put(key, fmt.Append(nil, number(string(kv.Value))+number(value)))
	}
	return []concord.KeyValue{kv}, err
}
