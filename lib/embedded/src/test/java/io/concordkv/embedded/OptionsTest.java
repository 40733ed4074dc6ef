package io.concordkv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.ConcordException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class OptionsTest {
  @ParameterizedTest
  @ValueSource(strings = {"much", "", "-1", "1048575", "2 TiB"})
  void a_bad_memory_limit_is_refused_with_its_name_and_range(String text) {
    assertThatThrownBy(() -> Options.DEFAULT.withSetting("memory-limit", text))
        .isInstanceOf(ConcordException.class)
        .hasMessageContainingAll("memory-limit", "1 MiB", "'" + text + "'");
  }

  /// Only the first opens a store with another engine.
  @Test
  void options_that_require_the_default_engine_differ_from_the_defaults() {
    var required = Options.DEFAULT.withEngine("lsm");
    assertThat(Options.DEFAULT).isNotEqualTo(required);
    assertThat(Options.DEFAULT.withEngine("lsm")).isEqualTo(required).hasSameHashCodeAs(required);
  }

  @Test
  void the_memory_limit_is_no_setting_of_the_engine() {
    var limited = Options.DEFAULT.withMemoryLimit(2 << 20);
    assertThat(limited.settings()).isEmpty();
    assertThat(Options.DEFAULT.withSetting("memory-limit", "2 MiB"))
        .isEqualTo(limited)
        .isNotEqualTo(Options.DEFAULT);
  }

  /// Each class is loaded first, in a class loader of its own.
  @Test
  void the_defaults_do_not_depend_on_the_first_class_used() throws Exception {
    var path = System.getProperty("java.class.path").split(System.getProperty("path.separator"));
    var places = new URL[path.length];
    for (int i = 0; i < path.length; i++) {
      places[i] = java.nio.file.Path.of(path[i]).toUri().toURL();
    }
    for (var first : List.of(Options.class, BackupOptions.class, LockOptions.class)) {
      try (var loader = new URLClassLoader(places, ClassLoader.getPlatformClassLoader())) {
        var _ = Class.forName(first.getName(), true, loader);
        var defaults = loader.loadClass(Options.class.getName()).getField("DEFAULT").get(null);
        assertThat(defaults.toString())
            .as("first " + first.getSimpleName())
            .contains("BackupOptions[", "LockOptions[");
      }
    }
  }
}
