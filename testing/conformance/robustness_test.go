package conformance

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest"
	"golang.org/x/time/rate"
)

const (
	// writesPerPhase is the number of revisions before, during and after each fault. No phase needs a request rate.
	writesPerPhase = 50
	// checkerTimeout is the limit of the search for a linearization. Reaching it fails the test.
	checkerTimeout = 10 * time.Minute
)

func init() {
	// With the default of 200 ms, a busy machine would complete few requests.
	traffic.RequestTimeout = time.Second
}

func TestHistoriesUnderFaultsAreValid(t *testing.T) {
	workloads := []struct {
		name    string
		traffic traffic.Traffic
	}{
		{"EtcdPutDeleteLease", traffic.EtcdPutDeleteLease},
		{"Kubernetes", traffic.Kubernetes},
		{"EtcdPut", traffic.EtcdPut},
		{"EtcdDelete", traffic.EtcdDelete},
		{"KubernetesCreateDelete", traffic.KubernetesCreateDelete},
	}
	sample := shuffled(leaderFaults)
	if testing.Short() {
		workloads = workloads[:2]
	}
	for i, workload := range workloads {
		faults := shuffled(slices.Concat(leaderFaults, followerFaults))
		if testing.Short() {
			// The two workloads share the faults of the leader.
			faults = sample[i*len(sample)/2 : (i+1)*len(sample)/2]
		}
		t.Run(workload.name, func(t *testing.T) {
			// A member that misses a phase needs a snapshot.
			c := startCluster(t, 3, "--snapshot-count=20", "--snapshot-catchup-entries=10")
			r := startRecording(t, c, c.endpoints(), workload.traffic)
			r.addWatchesAndCompactions(t)
			r.awaitWrites(t)
			for _, f := range faults {
				t.Logf("after %.0f s, at revision %d: %s", time.Since(r.clients.BaseTime()).Seconds(), r.changes.revision(), f.name)
				f.inject(t, r, f.victim(t, c))
				c.leader(t)
				r.awaitWrites(t)
			}
			reports := r.finish(t)
			started := time.Now()
			result, err := r.validate(zaptest.NewLogger(t, zaptest.Level(zap.ErrorLevel)), reports)
			if err != nil {
				t.Error(err)
			}
			// A validator that has not run has no error either.
			for name, each := range verdicts(result) {
				if each.Status != validate.Success {
					t.Errorf("%s: %q", name, each)
				}
			}
			t.Logf("checked in %.1f s: %s", time.Since(started).Seconds(), summary(reports))
			t.Log("errors of writes:", writeErrors(reports))
			if t.Failed() {
				keepHistory(t, reports)
			}
		})
	}
}

func TestValidatorsCatchPlantedBugs(t *testing.T) {
	// To reject a history, the search must try all orders. That is quick only with few clients and without failed writes.
	defer func(usual time.Duration) { traffic.RequestTimeout = usual }(traffic.RequestTimeout)
	traffic.RequestTimeout = patience
	for _, planted := range []struct {
		name      string
		bug       bug
		validator string
	}{
		{"StaleRead", staleRead(), "linearization"},
		{"LostWrite", lostWrite, "linearization"},
		{"DroppedEvent", droppedEvent, "watch"},
		{"IncompleteHistory", incompleteHistory, "serializable"},
	} {
		t.Run(planted.name, func(t *testing.T) {
			c := startCluster(t, 1)
			proxy := startBuggyProxy(t, c, planted.bug, 0)
			r := startRecording(t, c, []string{proxy.endpoint}, traffic.EtcdPut)
			r.awaitWrites(t)
			// One wrong response could be hidden by a concurrent request.
			proxy.remaining.Store(10)
			await(t, "the planted bug", func() bool { return proxy.remaining.Load() == 0 })
			r.awaitWrites(t)
			result, _ := r.validate(zap.NewNop(), r.finish(t))
			verdict := verdicts(result)[planted.validator]
			if verdict.Status != validate.Failure {
				t.Fatalf("the validator %q has missed the bug: %q", planted.validator, verdicts(result))
			}
			t.Logf("caught by %s: %s", planted.validator, verdict.Message)
		})
	}
}

func verdicts(result validate.RobustnessResult) map[string]validate.Result {
	return map[string]validate.Result{
		"assumptions":   result.Assumptions,
		"linearization": result.Linearization.Result,
		"watch":         result.Watch,
		"serializable":  result.Serializable,
	}
}

// recording is the suite's traffic on a cluster, with clients that record each request and response.
type recording struct {
	cluster   *cluster
	endpoints []string
	traffic   traffic.Traffic
	changes   *changeLog
	clients   *client.ClientSet
	loop      traffic.RunTrafficLoopParam
	stop      chan struct{}
	running   sync.WaitGroup

	// One watcher at each endpoint follows all keys up to lastRevision.
	lastRevision chan int64
	watchersDone chan error
}

func startRecording(t *testing.T, c *cluster, endpoints []string, workload traffic.Traffic) *recording {
	ids := identity.NewIDProvider()
	r := &recording{
		cluster: c, endpoints: endpoints, traffic: workload, changes: followChanges(t, c),
		clients: client.NewSet(ids, time.Now()),
		stop:    make(chan struct{}), lastRevision: make(chan int64, 1), watchersDone: make(chan error, 1),
	}
	t.Cleanup(r.clients.Close)
	t.Cleanup(func() { close(r.lastRevision) })
	first, err := r.clients.NewClient(endpoints)
	must(t, err)
	// The model starts empty, and the validators require a read that shows it.
	await(t, "the first read", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), traffic.RequestTimeout)
		defer cancel()
		_, err := first.Get(ctx, "key")
		return err == nil
	})
	go func() {
		r.watchersDone <- client.CollectClusterWatchEvents(t.Context(), client.CollectClusterWatchEventsParam{
			Lg: zap.NewNop(), Endpoints: endpoints, MaxRevisionChan: r.lastRevision, ClientSet: r.clients,
		})
	}()
	profile := traffic.KeyValueMedium
	profile.MemberClientCount, profile.ClusterClientCount = 2*len(endpoints), 1
	r.loop = traffic.RunTrafficLoopParam{
		QPSLimiter:                         rate.NewLimiter(rate.Limit(profile.MaximalQPS), profile.MemberClientCount),
		IDs:                                ids,
		LeaseIDStorage:                     identity.NewLeaseIDStorage(),
		NonUniqueRequestConcurrencyLimiter: traffic.NewConcurrencyLimiter(profile.MaxNonUniqueRequestConcurrency),
		KeyStore:                           traffic.NewKeyStore(10, "key"),
		Storage:                            traffic.NewKubernetesStorage(),
		Finish:                             r.stop,
	}
	must(t, traffic.SimulateKeyValueTraffic(t.Context(), &r.running, &profile, endpoints, r.clients, workload, r.loop))
	return r
}

func (r *recording) addWatchesAndCompactions(t *testing.T) {
	ctx := t.Context()
	// The search for a linearization is exponential in the number of concurrent requests, and each watcher reads, too.
	watchers := traffic.WatchDefault
	watchers.MemberClientCount, watchers.ClusterClientCount = len(r.endpoints), 0
	must(t, traffic.SimulateWatchTraffic(ctx, &r.running, &watchers, r.endpoints, r.clients, r.traffic,
		traffic.RunWatchLoopParam{
			Config: watchers, QPSLimiter: r.loop.QPSLimiter, KeyStore: r.loop.KeyStore,
			Storage: r.loop.Storage, Finish: r.stop, Logger: zap.NewNop(),
		}))
	compactor, err := r.clients.NewClient(r.endpoints)
	must(t, err)
	// The suite's own compactions could remove revisions before the change log has them.
	r.running.Go(func() {
		for compacted := int64(firstWrite); ctx.Err() == nil; {
			select {
			case <-r.stop:
				return
			case <-time.After(traffic.CompactionDefault.Period):
			}
			if logged := r.changes.revision(); logged > compacted {
				compacted += 1 + rand.Int64N(logged-compacted)
				request, cancel := context.WithTimeout(ctx, traffic.RequestTimeout)
				_, _ = compactor.Compact(request, compacted)
				cancel()
			}
		}
	})
}

// awaitWrites waits until the cluster has committed the writes of one phase, and returns the revision that this needs.
func (r *recording) awaitWrites(t *testing.T) int64 {
	t.Helper()
	revision := r.changes.revision() + writesPerPhase
	r.awaitRevision(t, revision)
	return revision
}

func (r *recording) awaitRevision(t *testing.T, revision int64) {
	t.Helper()
	await(t, fmt.Sprint("the events up to revision ", revision), func() bool { return r.changes.revision() >= revision })
}

// finish stops the traffic, and returns the history of each client.
func (r *recording) finish(t *testing.T) []report.ClientReport {
	close(r.stop)
	stopped := make(chan struct{})
	go func() { r.running.Wait(); close(stopped) }()
	receive(t, "the end of the traffic", stopped)

	// The validators require that the last write succeeds. No compaction covers it, so each watcher must receive it.
	last, err := r.clients.NewClient(r.endpoints)
	must(t, err)
	await(t, "the last write", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), traffic.RequestTimeout)
		defer cancel()
		response, err := last.Put(ctx, "last", fmt.Sprint(r.loop.IDs.NewRequestID()))
		if err == nil {
			r.lastRevision <- response.Header.Revision
		}
		return err == nil
	})
	must(t, receive(t, "the last event at each member", r.watchersDone))
	reports := r.clients.Reports()

	// A write that has timed out may have been applied after the last one.
	await(t, "the final revision", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), traffic.RequestTimeout)
		defer cancel()
		response, err := r.cluster.client.Get(ctx, "last")
		return err == nil && r.changes.revision() >= response.Header.Revision
	})
	return reports
}

// validate runs the suite's validators. After an error, only the linearization has been checked.
func (r *recording) validate(log *zap.Logger, reports []report.ClientReport) (validate.RobustnessResult, error) {
	config := validate.Config{ExpectRevisionUnique: r.traffic.ExpectUniqueRevision()}
	first, err := r.changes.explain(reports, true)
	result := validate.ValidateAndReturnVisualize(log, config, first.reports, first.persisted, checkerTimeout)
	if err != nil || result.Error() != nil {
		// Other requests may explain the same events. One valid explanation proves the history correct.
		if other, otherErr := r.changes.explain(reports, false); otherErr == nil && !reflect.DeepEqual(other.persisted, first.persisted) {
			return validate.ValidateAndReturnVisualize(log, config, other.reports, other.persisted, checkerTimeout), nil
		}
	}
	return result, err
}

func receive[T any](t *testing.T, what string, channel <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-channel:
	case <-time.After(patience):
		t.Fatalf("waited %v for %s", patience, what)
	}
	return value
}

func summary(reports []report.ClientReport) string {
	var succeeded, failedWrites, events int
	for _, r := range reports {
		events += r.WatchEventCount()
		for _, operation := range r.KeyValue {
			if request := operation.Input.(model.EtcdRequest); operation.Output.(model.MaybeEtcdResponse).Error == "" {
				succeeded++
			} else if !request.IsRead() {
				failedWrites++
			}
		}
	}
	return fmt.Sprintf("%d successful requests, %d failed writes, %d revisions, %d watch events",
		succeeded, failedWrites, report.OperationsMaxRevision(reports), events)
}

func writeErrors(reports []report.ClientReport) map[string]int {
	counts := map[string]int{}
	for _, r := range reports {
		for _, operation := range r.KeyValue {
			request, message := operation.Input.(model.EtcdRequest), operation.Output.(model.MaybeEtcdResponse).Error
			if message != "" && !request.IsRead() {
				counts[fmt.Sprintf("%s: %.60s", request.Type, message)]++
			}
		}
	}
	return counts
}

// keepHistory writes the history of a failed test to a file.
func keepHistory(t *testing.T, reports []report.ClientReport) {
	must(t, os.MkdirAll("target", 0o755))
	file, err := os.CreateTemp("target", "history-*.json")
	must(t, err)
	defer file.Close()
	must(t, json.NewEncoder(file).Encode(reports))
	t.Log("the history is in testing/conformance/" + file.Name())
}
