package conformance

import (
	"context"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	goruntime "runtime"
	"slices"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apiserver/pkg/features"
	"k8s.io/apiserver/pkg/storage"
	"k8s.io/apiserver/pkg/storage/etcd3"
	st "k8s.io/apiserver/pkg/storage/testing"
	"k8s.io/apiserver/pkg/storage/value"
	"k8s.io/apiserver/pkg/util/feature"
	gates "k8s.io/component-base/featuregate/testing"
)

// storageTests are the storage tests of Kubernetes that run here.
var storageTests = []any{
	// This test watches from revision 1, so it must run before the first compaction.
	st.RunWatchSemantics,
	st.RunTestCreate,
	st.RunTestCreateWithTTL,
	st.RunTestCreateWithKeyExist,
	st.RunTestGet,
	st.RunTestUnconditionalDelete,
	st.RunTestConditionalDelete,
	st.RunTestDeleteWithSuggestion,
	st.RunTestDeleteWithSuggestionAndConflict,
	st.RunTestDeleteWithConflict,
	st.RunTestDeleteWithSuggestionOfDeletedObject,
	st.RunTestValidateDeletionWithSuggestion,
	st.RunTestValidateDeletionWithOnlySuggestionValid,
	st.RunTestPreconditionalDeleteWithSuggestion,
	st.RunTestPreconditionalDeleteWithOnlySuggestionPass,
	st.RunTestList,
	st.RunTestDeleteWithConflictAndMissingExpectedTransformOrDecodeError,
	st.RunTestDeleteExpectedTransformOrDecodeError,
	st.RunTestDeleteWithSuggestionAndMissingExpectedTransformOrDecodeError,
	st.RunTestConsistentList,
	st.RunTestGetListNonRecursive,
	st.RunTestGetListRecursivePrefix,
	st.RunTestGetListWithErrorAggregation,
	st.RunTestGetListWithoutErrorAggregation,
	st.RunTestListContinuation,
	st.RunTestListPaginationRareObject,
	st.RunTestListContinuationWithFilter,
	st.RunTestListInconsistentContinuation,
	st.RunTestListResourceVersionMatch,
	st.RunTestGuaranteedUpdate,
	st.RunTestGuaranteedUpdateWithTTL,
	st.RunTestGuaranteedUpdateChecksStoredData,
	st.RunTestGuaranteedUpdateWithConflict,
	st.RunTestGuaranteedUpdateWithSuggestionAndConflict,
	st.RunTestTransformationFailure,
	st.RunTestOptimisticConcurrency,
	st.RunTestDeleteOnce,
	st.RunTestUpdateOnce,
	st.RunTestStats,
	st.RunTestListPaging,
	st.RunTestNamespaceScopedList,
	st.RunTestCompactRevision,
	st.RunTestKeySchema,
	st.RunTestWatch,
	st.RunTestWatchFromZero,
	st.RunTestDeleteTriggerWatch,
	st.RunTestWatchMultiKeyTransaction,
	st.RunTestWatchResync,
	st.RunTestWatchFromNonZero,
	st.RunTestDelayedWatchDelivery,
	st.RunTestWatchError,
	st.RunTestWatchWithUnsafeDelete,
	st.RunTestWatchContextCancel,
	st.RunTestWatcherTimeout,
	st.RunTestWatchDeleteEventObjectHaveLatestRV,
	st.RunTestWatchInitializationSignal,
	st.RunOptionalTestProgressNotify,
	st.RunTestClusterScopedWatch,
	st.RunTestNamespaceScopedWatch,
	st.RunTestWatchDispatchBookmarkEvents,
	st.RunSendInitialEventsBackwardCompatibility,
	st.RunWatchSemanticInitialEventsExtended,
	st.RunWatchListMatchSingle,
	st.RunWatchErrorIsBlockingFurtherEvents,
}

// omittedStorageTests has the reason for each other exported Run function.
var omittedStorageTests = map[string]string{
	"RunTestOptionalWatchBookmarksWithCorrectResourceVersion": "tests the watch cache; the etcd3 backend sends no such bookmarks",
	"RunTestWatchWithoutPrevKVReverseError":                   "tests a failing function of the API server",
	"RunBenchmarkWriteThroughput":                             "a benchmark",
	"RunBenchmarkStoreList":                                   "a benchmark",
	"RunBenchmarkStoreStats":                                  "a benchmark",
}

// timedStorageTests have fixed time limits from 150 ms to 5 s. After a failure with only this message, they are repeated.
var timedStorageTests = map[string]string{
	"RunWatchSemantics":                  "cannot receive enough events within specific time",
	"RunTestDelayedWatchDelivery":        "is not greater than or equal to",
	"RunTestWatchDispatchBookmarkEvents": "context deadline exceeded",
	"RunTestWatchInitializationSignal":   "context deadline exceeded",
}

// corruptObjectTests need the feature gate AllowUnsafeMalformedObjectDeletion. The others run without it.
var corruptObjectTests = []string{
	"RunTestDeleteWithConflictAndMissingExpectedTransformOrDecodeError",
	"RunTestDeleteExpectedTransformOrDecodeError",
	"RunTestDeleteWithSuggestionAndMissingExpectedTransformOrDecodeError",
	"RunTestGetListWithErrorAggregation",
	"RunTestWatchWithUnsafeDelete",
}

// childVariable has the endpoint in a child process. A test that is allowed to fail runs in one.
const childVariable = "CONFORMANCE_CHILD_ENDPOINT"

func TestKubernetesStorage(t *testing.T) {
	endpoint, child := os.LookupEnv(childVariable)
	for _, rangeStream := range []bool{true, false} {
		t.Run(fmt.Sprint("RangeStream=", rangeStream), func(t *testing.T) {
			gates.SetFeatureGateDuringTest(t, feature.DefaultFeatureGate, features.EtcdRangeStream, rangeStream)
			if !child {
				// The tests repeat no request, so a busy machine must cause no election.
				c := startCluster(t, 3, "--watch-progress-notify-interval=1s", "--election-timeout=5000")
				// They expect one server, which knows a compaction as soon as it has acknowledged it.
				endpoint = follower(t, c).endpoint
			}
			for _, test := range storageTests {
				name := nameOf(test)
				t.Run(name, func(t *testing.T) {
					if tooSlow, timed := timedStorageTests[name]; timed && !child {
						runTimed(t, endpoint, tooSlow)
					} else {
						runStorageTest(t, endpoint, test)
					}
				})
			}
		})
		if testing.Short() {
			break
		}
	}
}

func TestKubernetesStorageCatchesPlantedBugs(t *testing.T) {
	c := startCluster(t, 1)
	for _, planted := range []struct {
		name    string
		bug     bug
		test    any
		message string
	}{
		{"StaleRead", staleRead(), st.RunTestConsistentList, "Not equal"},
		{"LostWrite", lostWrite, st.RunTestCreateWithKeyExist, "expecting key exists error"},
		{"DroppedEvent", droppedEvent, st.RunTestDelayedWatchDelivery, "incorrect event"},
		{"IncompleteHistory", incompleteHistory, st.RunTestListResourceVersionMatch, "no results were found"},
	} {
		t.Run(planted.name, func(t *testing.T) {
			proxy := startBuggyProxy(t, c, planted.bug, 1)
			output, err := runInChild(t, "TestKubernetesStorage/RangeStream=false/"+nameOf(planted.test), proxy.endpoint)
			if err == nil || proxy.remaining.Load() > 0 || !strings.Contains(output, planted.message) {
				t.Fatalf("%s has not reported %q:\n%s", nameOf(planted.test), planted.message, output)
			}
			t.Logf("caught by %s", nameOf(planted.test))
		})
	}
}

func TestEveryStorageTestRunsOrHasAReason(t *testing.T) {
	listed := map[string]bool{}
	for _, test := range storageTests {
		listed[nameOf(test)] = true
	}
	for name := range omittedStorageTests {
		if listed[name] {
			t.Errorf("%s runs, but is listed as omitted", name)
		}
		listed[name] = true
	}
	known := function(st.RunTestCreate)
	source, _ := known.FileLine(known.Entry())
	paths, err := filepath.Glob(filepath.Join(filepath.Dir(source), "*.go"))
	must(t, err)
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		must(t, err)
		for _, declaration := range file.Decls {
			if f, ok := declaration.(*ast.FuncDecl); ok && f.Recv == nil && strings.HasPrefix(f.Name.Name, "Run") {
				if !listed[f.Name.Name] {
					t.Errorf("%s is neither in storageTests nor in omittedStorageTests", f.Name.Name)
				}
				delete(listed, f.Name.Name)
			}
		}
	}
	for name := range listed {
		t.Errorf("%s is not in %s", name, filepath.Dir(source))
	}
	t.Logf("%d run, %d omitted", len(storageTests), len(omittedStorageTests))
}

// runStorageTest calls a test with the arguments that its signature asks for.
func runStorageTest(t *testing.T, endpoint string, test any) {
	corruptObjects := slices.Contains(corruptObjectTests, nameOf(test))
	gates.SetFeatureGateDuringTest(t, feature.DefaultFeatureGate, features.AllowUnsafeMalformedObjectDeletion, corruptObjects)
	prefix := ""
	if _, timed := timedStorageTests[nameOf(test)]; timed {
		// An attempt must not find the events of the previous one in the history.
		prefix = fmt.Sprint("/attempt-", os.Getpid())
	}
	b := openBackend(t, endpoint, prefix)
	// Parallel subtests run after this function has returned.
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	t.Cleanup(cancel)
	const watchCache, consistentReads, snapshots, bookmarks = false, true, false, false
	type (
		C = context.Context
		T = *testing.T
		S = storage.Interface
	)
	switch run := test.(type) {
	case func(C, T, S):
		run(ctx, t, b)
	case func(C, testing.TB, S):
		run(ctx, t, b)
	case func(C, testing.TB, S, func(bool)):
		run(ctx, t, b, b.codec.broken.Store)
	case func(C, T, S, bool):
		run(ctx, t, b, bookmarks)
	case func(C, T, S, st.KeyValidation):
		run(ctx, t, b, b.checkStored)
	case func(C, T, S, st.CallsValidation):
		run(ctx, t, b, b.checkDecoded)
	case func(C, T, S, st.Compaction):
		run(ctx, t, b, b.compact)
	case func(C, T, S, st.Compaction, bool, *st.KubernetesRecorder):
		run(ctx, t, b, b.compact, watchCache, b.lists)
	case func(C, T, S, st.IncreaseRVFunc):
		run(ctx, t, b, b.increaseRevision)
	case func(C, T, st.IncreaseRVFunc, S):
		run(ctx, t, b.increaseRevision, b)
	case func(C, T, S, st.IncreaseRVFunc, st.Compaction):
		run(ctx, t, b, b.increaseRevision, b.compact)
	case func(C, T, S, st.IncreaseRVFunc, bool, bool, bool):
		run(ctx, t, b, b.increaseRevision, watchCache, consistentReads, snapshots)
	case func(C, T, S, runtime.Codec, value.Transformer, bool):
		must(t, b.EnableResourceSizeEstimation(b.keys))
		run(ctx, t, b, b.codec, b.prefixer, true)
	case func(C, T, S, string, runtime.Codec):
		run(ctx, t, b, prefix, b.codec)
	case func(C, T, S, bool, bool, *st.WatchRecorder):
		const namespaced, withoutPrevKV = true, true
		run(ctx, t, b, namespaced, withoutPrevKV, b.watches)
	case func(C, T, S, *clientv3.Client):
		run(ctx, t, b, b.client.Client)
	case func(C, T, S, bool, bool, st.Compaction, func(), func()):
		run(ctx, t, b, watchCache, false, b.compact, nil, nil)
	case func(C, T, st.InterfaceWithPrefixTransformer, bool, *st.KubernetesRecorder):
		run(ctx, t, b, watchCache, b.lists)
	case func(C, T, st.InterfaceWithPrefixTransformer):
		run(ctx, t, b)
	case func(C, T, st.InterfaceWithPrefixTransformer, st.KeyValidation):
		run(ctx, t, b, b.checkStored)
	case func(C, T, st.InterfaceWithTransformerOverride, error):
		if corruptObjects {
			b.Interface = etcd3.NewStoreWithUnsafeCorruptObjectDeletion(b.Interface, pods)
		}
		run(ctx, t, b, corruptObjectError())
	default:
		t.Fatalf("no arguments are known for %T", test)
	}
}

func runTimed(t *testing.T, endpoint string, tooSlow string) {
	const attempts = 5
	for attempt := 1; ; attempt++ {
		output, err := runInChild(t, t.Name(), endpoint)
		if err == nil {
			return
		}
		if attempt == attempts || !onlyFailure(output, tooSlow) {
			t.Fatalf("attempt %d: %v\n%s", attempt, err, output)
		}
		t.Logf("attempt %d has exceeded the time limit of the test", attempt)
	}
}

var testMessage = regexp.MustCompile(`(?m)^ +(\w+_tests?|utils)\.go:\d+: .*(\n +\t.*)*`)

// onlyFailure reports whether the output has messages of a test, and all contain the given text.
func onlyFailure(output, text string) bool {
	messages := testMessage.FindAllString(output, -1)
	return len(messages) > 0 && !slices.ContainsFunc(messages, func(message string) bool { return !strings.Contains(message, text) })
}

func runInChild(t *testing.T, test string, endpoint string) (string, error) {
	pattern := "^" + strings.ReplaceAll(test, "/", "$/^") + "$"
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.timeout=5m", "-test.run="+pattern)
	child.Env = append(os.Environ(), childVariable+"="+endpoint)
	output, err := child.CombinedOutput()
	if !strings.Contains(string(output), "=== RUN   "+test+"\n") {
		t.Fatalf("%s has not run: %v\n%s", test, err, output)
	}
	return string(output), err
}

func function(test any) *goruntime.Func { return goruntime.FuncForPC(reflect.ValueOf(test).Pointer()) }

func nameOf(test any) string { return strings.TrimPrefix(filepath.Ext(function(test).Name()), ".") }
