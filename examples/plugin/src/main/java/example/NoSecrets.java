package example;

import io.concordkv.plugin.PluginSettings;
import io.concordkv.plugin.WriteValidator;
import io.concordkv.plugin.WriteValidatorFactory;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/** Refuses JSON values that have a field with a forbidden name, at any depth. */
public final class NoSecrets implements WriteValidatorFactory {
  private static final JsonFactory JSON = new JsonFactory();

  @Override
  public WriteValidator create(PluginSettings settings) {
    settings.allowOnly("field");
    var field = settings.text("field", "password");
    return (key, value) -> check(value, field);
  }

  private static Optional<String> check(byte[] value, String field) {
    try (var parser = JSON.createParser(ObjectReadContext.empty(), value)) {
      for (var token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (token == JsonToken.PROPERTY_NAME && field.equalsIgnoreCase(parser.currentName())) {
          return Optional.of("the field " + field + " is forbidden");
        }
      }
      return Optional.empty();
    } catch (JacksonException e) {
      return Optional.of("Jackson " + JSON.version() + " cannot parse it");
    }
  }
}
