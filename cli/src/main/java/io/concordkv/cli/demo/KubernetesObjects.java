package io.concordkv.cli.demo;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.concordkv.client.kv.KvBatch;
import java.time.Instant;
import java.util.Locale;

/// Objects in the form in which Kubernetes stores them: `k8s`, a zero byte, and a protobuf message
/// with the type and the object. The numbers are the fields of the Kubernetes API.
final class KubernetesObjects {
  private static final ByteString MAGIC = ByteString.copyFromUtf8("k8s\0");
  private static final String NAMESPACE = "shop";

  private KubernetesObjects() {}

  /// Adds a deployment with its pods, a config map and a secret.
  static KvBatch of(String service, Instant created) {
    var batch = new KvBatch();
    var container = text(1, service).concat(text(2, "registry.example/shop/" + service + ":2.5.0"));
    var podSpec = field(2, container);
    var deployment = field(2, number(1, 3).concat(field(3, field(2, podSpec))));
    var objects = new Writer(batch, service, created);
    objects.put("apps/v1", "Deployment", service, deployment);
    for (int i = 1; i <= 3; i++) {
      var spec = field(2, podSpec.concat(text(10, "worker-" + i)));
      var name = service + "-" + SampleValues.id(service + i).substring(0, 5);
      objects.put("v1", "Pod", name, spec.concat(field(3, text(1, "Running"))));
    }
    objects.put("v1", "ConfigMap", service, entry(2, "LOG_LEVEL", "info"));
    objects.put(
        "v1", "Secret", service, entry(2, "token", "only-a-sample").concat(text(3, "Opaque")));
    return batch;
  }

  private record Writer(KvBatch batch, String service, Instant created) {
    /// @param content the fields behind the metadata
    void put(String version, String kind, String name, ByteString content) {
      var key = "/registry/" + kind.toLowerCase(Locale.ROOT) + "s/" + NAMESPACE + "/" + name;
      var metadata =
          text(1, name)
              .concat(text(3, NAMESPACE))
              .concat(text(5, SampleValues.id(key)))
              .concat(field(8, number(1, created.getEpochSecond())))
              .concat(entry(11, "app", service));
      var type = field(1, text(1, version).concat(text(2, kind)));
      batch.put(
          ByteString.copyFromUtf8(key),
          MAGIC.concat(type).concat(field(2, field(1, metadata).concat(content))));
    }
  }

  private static ByteString entry(int field, String key, String value) {
    return field(field, text(1, key).concat(text(2, value)));
  }

  private static ByteString text(int field, String value) {
    return field(field, ByteString.copyFromUtf8(value));
  }

  private static ByteString field(int field, ByteString value) {
    return encode(field, UnknownFieldSet.Field.newBuilder().addLengthDelimited(value));
  }

  private static ByteString number(int field, long value) {
    return encode(field, UnknownFieldSet.Field.newBuilder().addVarint(value));
  }

  private static ByteString encode(int field, UnknownFieldSet.Field.Builder value) {
    return UnknownFieldSet.newBuilder().addField(field, value.build()).build().toByteString();
  }
}
