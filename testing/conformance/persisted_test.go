package conformance

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
)

// firstWrite is the revision of the first write to an empty cluster.
const firstWrite = 2

// changeLog has the events of each revision, from the member that reports them first.
//
// The validators need the requests that the cluster has applied, in their order. The suite reads them from etcd's
// write-ahead log, which ConcordKV does not have. So explain derives them from this log and the clients' requests.
type changeLog struct {
	mutex     sync.Mutex
	revisions [][]model.WatchEvent
}

func followChanges(t *testing.T, c *cluster) *changeLog {
	log := &changeLog{}
	for _, m := range c.members {
		go log.follow(t.Context(), connect(t, m.endpoint))
	}
	return log
}

func (l *changeLog) follow(ctx context.Context, watcher clientv3.Watcher) {
	// A compaction ends the watch of a member that lags.
	for ; ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
		for response := range watcher.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(l.revision()+1)) {
			l.add(client.ToWatchResponse(response, time.Now()).Events)
		}
	}
}

func (l *changeLog) add(events []model.WatchEvent) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	known := len(l.revisions)
	for _, event := range events {
		index := int(event.Revision - firstWrite)
		if index == len(l.revisions) {
			l.revisions = append(l.revisions, nil)
		}
		if index >= known && index < len(l.revisions) {
			l.revisions[index] = append(l.revisions[index], event)
		}
	}
}

// revision returns the last revision of the log, which has no gaps.
func (l *changeLog) revision() int64 {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return int64(len(l.revisions)) + firstWrite - 1
}

// explanation is the input of the validators.
type explanation struct {
	reports   []report.ClientReport
	persisted []model.EtcdRequest
}

// operationID is unique, because the requests of a client do not overlap.
type operationID struct {
	client int
	call   int64
}

// explain finds the request that caused each revision. In etcd's model, that request must have exactly the
// logged events as its effect. It is either acknowledged with this revision, or its outcome is unknown to its client.
//
// Rarely, both a lease revocation and a delete with an unknown outcome fit. Then preferRevocations decides.
func (l *changeLog) explain(reports []report.ClientReport, preferRevocations bool) (explanation, error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	var persisted []model.EtcdRequest
	var all, acknowledged, unknown, revocations []porcupine.Operation
	for _, r := range reports {
		all = append(all, r.KeyValue...)
	}
	// Of two equal requests, the earlier one can have taken effect at any time at which the later one can.
	slices.SortFunc(all, func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
	state := model.DeterministicModel(model.ModelKeys(all)).Init().(model.EtcdState)
	for _, operation := range all {
		switch request := operation.Input.(model.EtcdRequest); {
		case request.Type == model.LeaseGrant:
			// A grant has no revision, and its lease is unused before it.
			state, _ = state.Step(request)
			persisted = append(persisted, request)
		case request.Type == model.LeaseRevoke:
			revocations = append(revocations, operation)
		case request.Type == model.Txn && operation.Output.(model.MaybeEtcdResponse).Error == "":
			acknowledged = append(acknowledged, operation)
		case request.Type == model.Txn:
			unknown = append(unknown, operation)
		}
	}
	candidates := slices.Concat(acknowledged, unknown, revocations)
	if preferRevocations {
		candidates = slices.Concat(acknowledged, revocations, unknown)
	}
	caused := map[operationID]int64{}
	for _, events := range l.revisions {
		i := slices.IndexFunc(candidates, func(operation porcupine.Operation) bool { return causes(operation, state, events) })
		if i < 0 {
			return explanation{reports: reports}, fmt.Errorf("no request explains the events of revision %d: %+v", state.Revision+1, events)
		}
		request := candidates[i].Input.(model.EtcdRequest)
		state, _ = state.Step(request)
		persisted = append(persisted, request)
		caused[operationID{candidates[i].ClientId, candidates[i].Call}] = state.Revision
		candidates = slices.Delete(candidates, i, i+1)
	}
	return explanation{resolveFailures(reports, caused), persisted}, nil
}

// resolveFailures gives each failed delete or lease request the revision that it has caused, or else removes it.
// The validators do so only for requests with a unique value, and each other one can double the time of their search.
// This only removes possible linearizations, so it cannot make an invalid history valid.
func resolveFailures(reports []report.ClientReport, caused map[operationID]int64) (resolved []report.ClientReport) {
	for _, r := range reports {
		var operations []porcupine.Operation
		for _, operation := range r.KeyValue {
			if operation.Output.(model.MaybeEtcdResponse).Error != "" && lacksUniqueValue(operation.Input.(model.EtcdRequest)) {
				revision, applied := caused[operationID{operation.ClientId, operation.Call}]
				if !applied {
					continue
				}
				operation.Output = model.MaybeEtcdResponse{Persisted: true, PersistedRevision: revision}
				operation.Return = math.MaxInt64
			}
			operations = append(operations, operation)
		}
		r.KeyValue = operations
		resolved = append(resolved, r)
	}
	return resolved
}

func lacksUniqueValue(request model.EtcdRequest) bool {
	if request.Type == model.Txn {
		return !slices.ContainsFunc(request.Txn.AllOperations(), func(operation model.EtcdOperation) bool {
			return operation.Type == model.PutOperation
		})
	}
	return request.Type == model.LeaseGrant || request.Type == model.LeaseRevoke
}

func causes(operation porcupine.Operation, before model.EtcdState, events []model.WatchEvent) bool {
	response := operation.Output.(model.MaybeEtcdResponse)
	acknowledged := response.Error == ""
	if acknowledged && response.Revision != before.Revision+1 {
		return false
	}
	after, expected := before.Step(operation.Input.(model.EtcdRequest))
	if acknowledged && !model.Match(response, expected) {
		return false
	}
	changes := 0
	for i, value := range after.KeyValues {
		if value == before.KeyValues[i] {
			continue
		}
		change := model.Event{Type: model.DeleteOperation, Key: after.Keys[i]}
		if value != nil {
			change.Type, change.Value = model.PutOperation, value.Value
		}
		if !slices.ContainsFunc(events, func(event model.WatchEvent) bool { return event.Event == change }) {
			return false
		}
		changes++
	}
	return changes == len(events)
}
