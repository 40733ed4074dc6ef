package io.concordkv.spring.cache;

import java.util.List;
import java.util.Objects;
import tools.jackson.databind.json.JsonMapper;

/// The codec of the starter: the [StateWriter] tree of a value as JSON. It reads each value back
/// before it accepts it, since a constructor or a set can change the state.
final class FieldCodec implements ConcordCacheCodec {
  private static final JsonMapper JSON = new JsonMapper();

  private final PermittedClasses classes;

  FieldCodec(List<String> trustedPackages, ClassLoader loader) {
    classes = new PermittedClasses.Trusted(trustedPackages, loader);
  }

  @Override
  public String format() {
    return "fields-1";
  }

  @Override
  public byte[] encode(Object value) {
    try {
      var tree = new StateWriter(classes, true).write(value);
      var bytes = JSON.writeValueAsBytes(tree);
      var copy = new StateWriter(classes, true).write(decode(bytes));
      if (!NormalState.text(tree).equals(NormalState.text(copy))) {
        throw new IllegalArgumentException("it would return with another state");
      }
      return bytes;
    } catch (RuntimeException e) {
      throw new IllegalArgumentException(
          "cannot cache a value of "
              + value.getClass()
              + ": "
              + e.getMessage()
              + ". Change the value, or define a ConcordCacheCodec bean",
          e);
    }
  }

  @Override
  public Object decode(byte[] bytes) {
    return Objects.requireNonNull(
        new StateReader(classes).read(JSON.readValue(bytes, Object.class)));
  }
}
