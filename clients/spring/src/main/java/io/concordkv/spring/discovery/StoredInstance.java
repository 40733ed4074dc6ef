package io.concordkv.spring.discovery;

import com.google.protobuf.ByteString;
import io.concordkv.proto.mvccpb.KeyValue;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.util.StringUtils;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/// The value of the key of an instance. Programs in other languages may write it, too.

record StoredInstance(
    String service, String host, int port, boolean secure, @Nullable Map<String, String> metadata) {
  private static final Log LOG = LogFactory.getLog(StoredInstance.class);
  private static final JsonMapper JSON =
      JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES).build();

  StoredInstance {
    if (!StringUtils.hasText(service) || !StringUtils.hasText(host) || port <= 0) {
      throw new IllegalArgumentException("an instance needs a service, a host and a port");
    }
  }

  static ByteString encode(ServiceInstance of) {
    var stored =
        new StoredInstance(
            of.getServiceId(), of.getHost(), of.getPort(), of.isSecure(), of.getMetadata());
    return ByteString.copyFrom(JSON.writeValueAsBytes(stored));
  }

  /// Returns null for a value that is no instance.
  static @Nullable ServiceInstance decode(KeyValue pair) {
    try {
      var stored = JSON.readValue(pair.getValue().toByteArray(), StoredInstance.class);
      return stored == null
          ? null
          : new ConcordRegistration(
              stored.service,
              stored.host,
              stored.port,
              stored.secure,
              Objects.requireNonNullElseGet(stored.metadata, HashMap::new));
    } catch (JacksonException e) {
      LOG.warn(
          "the key " + pair.getKey().toStringUtf8() + " is ignored: " + e.getOriginalMessage());
      return null;
    }
  }
}
