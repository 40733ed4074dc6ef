package io.concordkv.plugins.schema;

import io.concordkv.plugin.PluginSettings;
import io.concordkv.plugin.WriteValidator;
import io.concordkv.plugin.WriteValidatorFactory;

/// The factory of the plugin `json-schema`.
public final class JsonSchemaPlugin implements WriteValidatorFactory {
  private static final int MAX_SCHEMA_CHARS = 64 << 10;

  @Override
  public WriteValidator create(PluginSettings settings) {
    return new SchemaValidator(schema(settings), settings.isOn("check-formats"));
  }

  @Override
  public void checkNew(PluginSettings settings) {
    SchemaValidator.checkKeywords(schema(settings), settings.isOn("check-formats"));
  }

  @Override
  public long memoryBytes(PluginSettings settings) {
    return SchemaValidator.creationBytes(schema(settings));
  }

  private static String schema(PluginSettings settings) {
    settings.allowOnly("schema", "check-formats");
    var schema = settings.required("schema");
    if (schema.length() > MAX_SCHEMA_CHARS) {
      throw new IllegalArgumentException("a schema has at most 65,536 characters");
    }
    return schema;
  }
}
