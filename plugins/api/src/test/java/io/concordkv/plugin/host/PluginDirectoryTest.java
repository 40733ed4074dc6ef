package io.concordkv.plugin.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.plugin.ChangeSinkFactory;
import io.concordkv.plugin.PluginSettings;
import io.concordkv.plugin.WriteValidator;
import io.concordkv.plugin.WriteValidatorFactory;
import io.concordkv.testkit.PluginJar;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PluginDirectoryTest {
  @TempDir private Path directory;

  public static final class Validators implements WriteValidatorFactory {
    @Override
    public WriteValidator create(PluginSettings settings) {
      return (_, _) -> Optional.empty();
    }
  }

  private void install(int api) throws IOException {
    PluginJar.write(
        directory.resolve("sample"),
        api,
        PluginDirectoryTest.class,
        Map.of(WriteValidatorFactory.class, Validators.class));
  }

  private LoadedPlugin installed() throws IOException {
    install(LoadedPlugin.API_VERSION);
    return PluginDirectory.of(directory.toString()).open("sample");
  }

  @Test
  void a_plugin_sees_the_api_and_its_own_jar_but_no_other_library() throws IOException {
    var plugin = installed();
    var loader = plugin.factory(WriteValidatorFactory.class).getClass().getClassLoader();

    assertThat(plugin.version()).isEqualTo("7.1");
    assertThat(loader).isInstanceOf(PluginClassLoader.class);
    assertThat(plugin.call(() -> Thread.currentThread().getContextClassLoader())).isSameAs(loader);
    assertThat(Thread.currentThread().getContextClassLoader()).isNotSameAs(loader);
    for (var hidden : List.of(Test.class, PluginDirectory.class)) {
      assertThatThrownBy(() -> loader.loadClass(hidden.getName()))
          .isInstanceOf(ClassNotFoundException.class);
    }
    assertThatThrownBy(() -> plugin.factory(ChangeSinkFactory.class))
        .hasMessageContaining("must have one ChangeSinkFactory, and has 0");
  }

  @Test
  void a_rejected_folder_is_read_again() throws IOException {
    var plugins = PluginDirectory.of(directory.toString());
    assertThatThrownBy(() -> plugins.open("sample")).hasMessageContaining("no such folder");
    install(LoadedPlugin.API_VERSION + 1);
    assertThatThrownBy(() -> plugins.open("sample")).hasMessageContaining("upgrade ConcordKV");
    install(1);

    var opened = plugins.open("sample");
    assertThat(plugins.open("sample")).isSameAs(opened);
    assertThat(plugins.names()).containsExactly("sample");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "..", "../sample", "a/b", ".hidden"})
  void a_name_is_no_path(String name) {
    assertThatThrownBy(() -> PluginDirectory.of(directory.toString()).open(name))
        .hasMessageContaining("a name has 1 to 63");
  }

  @Test
  void an_error_of_a_plugin_fails_only_its_call_and_names_the_causes() throws IOException {
    var plugin = installed();
    assertThatThrownBy(() ->
            plugin.run(() -> {
              throw new LinkageError("no start", new IOException("no disk"));
            }))
        .isInstanceOf(PluginException.class)
        .hasMessageContainingAll("plugin sample", "no start", "no disk");
  }
}
