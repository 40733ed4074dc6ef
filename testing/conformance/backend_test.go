package conformance

import (
	"bytes"
	"context"
	"errors"
	"strconv"
	"sync/atomic"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/kubernetes"
	"go.uber.org/zap"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apiserver/pkg/apis/example"
	examplev1 "k8s.io/apiserver/pkg/apis/example/v1"
	"k8s.io/apiserver/pkg/features"
	"k8s.io/apiserver/pkg/storage"
	"k8s.io/apiserver/pkg/storage/etcd3"
	storagetesting "k8s.io/apiserver/pkg/storage/testing"
	"k8s.io/apiserver/pkg/storage/value"
	"k8s.io/apiserver/pkg/util/feature"
	"k8s.io/utils/clock"
)

const (
	podPrefix = "/pods/"
	// valuePrefix stands for encryption at rest. Some storage tests expect this text.
	valuePrefix = "test!"
)

var (
	pods         = schema.GroupResource{Resource: "pods"}
	errCorrupted = errors.New("bits flipped")
)

// backend is the etcd3 storage backend of the API server, with the hooks that the storage tests take as arguments.
type backend struct {
	storage.Interface
	client      *kubernetes.Client
	reads       *storagetesting.KVRecorder
	lists       *storagetesting.KubernetesRecorder
	watches     *storagetesting.WatchRecorder
	codec       *breakableCodec
	prefixer    *storagetesting.PrefixTransformer
	transformer *replaceableTransformer
}

// openBackend deletes all keys, and returns a backend that ends with the test.
func openBackend(t *testing.T, endpoint, prefix string) *backend {
	client, err := kubernetes.New(clientv3.Config{Endpoints: []string{endpoint}, Logger: zap.NewNop()})
	must(t, err)
	t.Cleanup(func() { _ = client.Close() })
	_, err = client.Client.Delete(t.Context(), "", clientv3.WithPrefix())
	must(t, err)

	scheme := runtime.NewScheme()
	metav1.AddToGroupVersion(scheme, metav1.SchemeGroupVersion)
	must(t, errors.Join(example.AddToScheme(scheme), examplev1.AddToScheme(scheme)))
	b := &backend{
		client:      client,
		lists:       storagetesting.NewKubernetesRecorder(client.Kubernetes),
		codec:       &breakableCodec{Codec: serializer.NewCodecFactory(scheme).LegacyCodec(examplev1.SchemeGroupVersion)},
		prefixer:    storagetesting.NewPrefixTransformer([]byte(valuePrefix), false),
		transformer: &replaceableTransformer{},
	}
	b.transformer.replace(b.prefixer)
	b.reads = storagetesting.NewKVRecorder(client.KV, b.lists)
	b.watches = storagetesting.NewWatchRecorder(client.Watcher)
	client.KV, client.Kubernetes, client.Watcher = b.reads, b.lists, b.watches

	compactor := etcd3.NewCompactor(client.Client, 0, clock.RealClock{}, nil)
	t.Cleanup(compactor.Stop)
	// By default, a key outlives its TTL by up to a minute, which is longer than the tests wait.
	leases := etcd3.NewDefaultLeaseManagerConfig()
	leases.ReuseDurationSeconds = 1
	versioner := storage.APIObjectVersioner{}
	store, err := etcd3.New(client, compactor, b.codec,
		func() runtime.Object { return &example.Pod{} }, func() runtime.Object { return &example.PodList{} },
		storagetesting.PodReverseKeyFunc(podPrefix, true), prefix, podPrefix, pods, b.transformer, leases, etcd3.NewDefaultDecoder(b.codec, versioner), versioner)
	must(t, err)
	t.Cleanup(store.Close)
	b.Interface = store
	return b
}

func (b *backend) UnderlyingStorage() storage.Interface { return b.Interface }

func (b *backend) UpdateTransformer(modify storagetesting.TransformerModifier) func() {
	previous := b.transformer.current()
	b.transformer.replace(modify(previous))
	return func() { b.transformer.replace(previous) }
}

func (b *backend) UpdatePrefixTransformer(modify storagetesting.PrefixTransformerModifier) func() {
	return b.UpdateTransformer(func(value.Transformer) value.Transformer {
		return modify(storagetesting.NewPrefixTransformer([]byte(valuePrefix), false))
	})
}

// checkStored checks that the cluster has the object, without the fields that the backend derives.
func (b *backend) checkStored(ctx context.Context, t *testing.T, key string) {
	response, err := b.client.KV.Get(ctx, key)
	must(t, err)
	if len(response.Kvs) != 1 {
		t.Fatalf("the cluster lacks the key %s", key)
	}
	object, err := runtime.Decode(b.codec, bytes.TrimPrefix(response.Kvs[0].Value, []byte(valuePrefix)))
	must(t, err)
	if pod := object.(*example.Pod); pod.ResourceVersion != "" || pod.SelfLink != "" {
		t.Errorf("the stored object has derived fields: %+v", pod.ObjectMeta)
	}
}

// checkDecoded checks that a page has needed the expected number of objects from the cluster.
func (b *backend) checkDecoded(t *testing.T, _, expected uint64) {
	if decoded := b.prefixer.GetReadsAndReset(); decoded != expected {
		t.Errorf("the list has decoded %d objects instead of %d", decoded, expected)
	}
}

func (b *backend) increaseRevision(ctx context.Context, t *testing.T) int64 {
	response, err := b.client.KV.Put(ctx, "unrelated", "")
	must(t, err)
	return response.Header.Revision
}

// compact compacts as an API server does, and waits until the backend has noticed it.
func (b *backend) compact(ctx context.Context, t *testing.T, resourceVersion string) {
	revision, err := strconv.ParseInt(resourceVersion, 10, 64)
	must(t, err)
	for version, compacted := int64(0), int64(0); compacted != revision; {
		version, _, compacted, err = etcd3.Compact(ctx, b.client.Client, version, revision)
		must(t, err)
	}
	if feature.DefaultFeatureGate.Enabled(features.ListFromCacheSnapshot) {
		await(t, "the backend to notice the compaction", func() bool { return b.CompactRevision() == revision })
	}
}

func (b *backend) keys(ctx context.Context) (keys []string, err error) {
	response, err := b.client.KV.Get(ctx, podPrefix, clientv3.WithPrefix(), clientv3.WithKeysOnly())
	if err != nil {
		return nil, err
	}
	for _, pair := range response.Kvs {
		keys = append(keys, string(pair.Key))
	}
	return keys, nil
}

// corruptObjectError returns the error of the backend for an object that cannot be decrypted. Its type is not exported.
func corruptObjectError() error {
	unreadable := etcd3.WithCorruptObjErrorHandlingTransformer(unreadableTransformer{})
	_, _, err := unreadable.TransformFromStorage(context.Background(), nil, nil)
	return err
}

type unreadableTransformer struct{ value.Transformer }

func (unreadableTransformer) TransformFromStorage(context.Context, []byte, value.Context) ([]byte, bool, error) {
	return nil, false, errCorrupted
}

type replaceableTransformer struct {
	delegate atomic.Pointer[value.Transformer]
}

func (r *replaceableTransformer) current() value.Transformer { return *r.delegate.Load() }

func (r *replaceableTransformer) replace(next value.Transformer) { r.delegate.Store(&next) }

func (r *replaceableTransformer) TransformFromStorage(ctx context.Context, data []byte, key value.Context) ([]byte, bool, error) {
	return r.current().TransformFromStorage(ctx, data, key)
}

func (r *replaceableTransformer) TransformToStorage(ctx context.Context, data []byte, key value.Context) ([]byte, error) {
	return r.current().TransformToStorage(ctx, data, key)
}

type breakableCodec struct {
	runtime.Codec
	broken atomic.Bool
}

func (c *breakableCodec) Decode(data []byte, kind *schema.GroupVersionKind, into runtime.Object) (runtime.Object, *schema.GroupVersionKind, error) {
	if c.broken.Load() {
		return nil, nil, errCorrupted
	}
	return c.Codec.Decode(data, kind, into)
}
