package io.concordkv.spring.cache;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.google.protobuf.ByteString;
import io.concordkv.proto.mvccpb.KeyValue;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.support.SimpleValueWrapper;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DefaultTyping;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.BasicPolymorphicTypeValidator;

/// Keys and values of caches as JSON. A value names its classes. The writer of a key chooses them,
/// so only plain classes of the JDK and those of trusted packages are read.

final class CacheCodec {
  private static final Log LOG = LogFactory.getLog(CacheCodec.class);
  private static final Pattern PLAIN =
      Pattern.compile(
          "java\\.(lang\\.(String|Boolean|Character|Byte|Short|Integer|Long|Float|Double)"
              + "|(time|math)\\.\\w+|net\\.URI|sql\\.(Date|Timestamp)"
              + "|util\\.(UUID|Date|Locale|Currency|(concurrent\\.)?[\\w$]*(List|Set|Map)[N12]*))");

  private static final JsonMapper KEYS =
      JsonMapper.builder()
          .changeDefaultVisibility(
              rules -> rules.withFieldVisibility(JsonAutoDetect.Visibility.ANY))
          .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
          .build();

  private final JsonMapper values;

  record Entry(@Nullable Object value) {}

  CacheCodec(List<String> trustedPackages) {
    var types =
        BasicPolymorphicTypeValidator.builder()
            .allowIfSubType(PLAIN)
            .allowIfSubType(Pattern.compile("\\[+([ZBCSIJFD]|L" + PLAIN + ";)"));
    trustedPackages.forEach(
        name -> types.allowIfSubType(name + ".").allowIfSubType("[L" + name + "."));
    values =
        JsonMapper.builder()
            .findAndAddModules()
            .activateDefaultTyping(types.build(), DefaultTyping.NON_FINAL)
            .enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
            .disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
            .build();
  }

  /// The text of a key is ambiguous: the arguments ("a, b") and ("a", "b") have the same.
  static String key(Object key) {
    var type = key.getClass();
    return (type.getName().startsWith("java.") ? "" : type.getName())
        + KEYS.writeValueAsString(key);
  }

  /// Refuses a value that could not be read again.
  ByteString encode(@Nullable Object value) {
    requireTextKeys(value);
    try {
      var json = values.writeValueAsBytes(new Entry(value));
      values.readValue(json, Entry.class);
      return ByteString.copyFrom(json);
    } catch (JacksonException e) {
      throw new IllegalArgumentException(
          "a cached value needs classes of concord.cache.trusted-packages that Jackson can read: "
              + e.getOriginalMessage(),
          e);
    }
  }

  /// Without a declared type, the keys of a map would return as text.
  private static void requireTextKeys(@Nullable Object value) {
    if (value instanceof Collection<?> items) {
      items.forEach(CacheCodec::requireTextKeys);
    } else if (value instanceof Map<?, ?> map) {
      if (!map.keySet().stream().allMatch(String.class::isInstance)) {
        throw new IllegalArgumentException("a cached map needs text keys: wrap it in a record");
      }
      requireTextKeys(map.values());
    }
  }

  /// An unreadable value, such as one of another version of the application, is a miss.
  Cache.@Nullable ValueWrapper decode(KeyValue pair) {
    try {
      var entry = values.readValue(pair.getValue().toByteArray(), Entry.class);
      return entry == null ? null : new SimpleValueWrapper(entry.value());
    } catch (JacksonException e) {
      LOG.warn("the key " + pair.getKey().toStringUtf8() + " is a miss: " + e.getOriginalMessage());
      return null;
    }
  }
}
