package io.concordkv.spring;

import static io.concordkv.spring.TestApplication.eventually;
import static io.concordkv.spring.TestApplication.start;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.junit.ConcordTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.context.properties.bind.Binder;

/// The additions of an import to Boot's rules, its connection, and its refresh.
@ConcordTest
@Timeout(180)
class ImportIT {
  private static String resolved(ClientOptions options, String text, String... properties) {
    return TestApplication.configure(options, properties).resolvePlaceholders(text);
  }

  private static ClientOptions withoutKeyspace(ClientOptions options) {
    return ClientOptions.of(options.endpoints())
        .withDialTimeout(options.dialTimeout())
        .withCallTimeout(options.callTimeout());
  }

  @Test
  void an_import_follows_profiles_changes_and_deletions(
      ClientOptions options, ConcordClient client) {
    var kv = client.kv();
    kv.put(
        "shop/all.YAML",
        "\uFEFFhosts: [a, b]\r\nmax-size: 1\r\n---\r\nspring.config.activate.on-profile: '!eu'\r\ntax: 0");
    kv.put("shop/@eu/more.properties", "hosts[0]=grün\nmaxSize=2");
    kv.put("shop/@us/tax", "7");
    kv.put("shop/db/url", "first\n");
    kv.put("shopping/tax", "9");
    try (var application =
        start(options, "spring.config.import=concord:shop", "spring.profiles.active=eu")) {
      var environment = application.getEnvironment();
      Supplier<Stream<String>> values =
          () ->
              Stream.of("hosts", "max-size", "tax", "db.url")
                  .map(name -> Binder.get(environment).bind(name, String[].class))
                  .map(value -> value.map(parts -> String.join(" ", parts)).orElse("-"));
      assertThat(values.get()).containsExactly("grün", "2", "-", "first");

      kv.txn(new KvBatch().deletePrefix("shop/@eu/").put("shop/db/url", "second"));
      eventually(
          () -> assertThat(application.getBean(TestApplication.class).refreshes).isNotEmpty());
      assertThat(values.get()).containsExactly("a b", "1", "-", "second");

      kv.put("shop/all.YAML", "hosts: [");
      assertThatThrownBy(() -> start(options, "spring.config.import=concord:shop"))
          .hasMessageContaining("correct the key shop/all.YAML");
      assertThat(values.get()).containsExactly("a b", "1", "-", "second");
      kv.deletePrefix("shop/");
      eventually(() -> assertThat(values.get()).containsOnly("-"));
    }
  }

  @Test
  void a_nested_import_is_followed_and_ends_with_its_document(
      ClientOptions options, ConcordClient client, @TempDir Path directory) throws IOException {
    var file = Files.writeString(directory.resolve("more.properties"), "tax=7");
    var document = "spring.config.import: concord:common, file:" + file;
    client.kv().put("common/greeting", "first");
    client.kv().put("shop/all.yaml", document);
    try (var application = start(options, "spring.config.import=concord:shop")) {
      var environment = application.getEnvironment();
      Supplier<String> values = () -> environment.resolvePlaceholders("${greeting:-} ${tax:-}");
      assertThat(values.get()).isEqualTo("first 7");
      client.kv().delete("shop/all.yaml");
      eventually(() ->
          assertThat(application.getBean(TestApplication.class).refreshes)
              .contains(Set.of("spring.config.import", "greeting", "tax")));
      assertThat(values.get()).isEqualTo("- -");

      client.kv().put("shop/all.yaml", document);
      eventually(() -> assertThat(values.get()).isEqualTo("first 7"));
      client.kv().put("common/greeting", "second");
      eventually(() -> assertThat(values.get()).isEqualTo("second 7"));
    }
  }

  @Test
  void a_refresh_adds_removes_and_reorders_documents(ClientOptions options, ConcordClient client) {
    var kv = client.kv();
    kv.put("shop/application.yaml", "spring.config.import: parts/a.yaml, parts/b.yaml");
    kv.put("shop/parts/a.yaml", "part: a");
    kv.put("shop/parts/b.yaml", "part: b");
    try (var application =
        start(options, "spring.config.import=concord:shop/", "spring.profiles.active=eu")) {
      var environment = application.getEnvironment();
      Supplier<String> values = () -> environment.resolvePlaceholders("${part} ${tax:-}");
      assertThat(values.get()).isEqualTo("b -");
      kv.put("shop/application.yaml", "spring.config.import: parts/b.yaml, parts/a.yaml");
      eventually(() -> assertThat(values.get()).isEqualTo("a -"));

      kv.put("shop/application-eu.yaml", "java.version: none\n---\ntax: 7");
      eventually(() -> assertThat(values.get()).isEqualTo("a 7"));
      assertThat(environment.getProperty("java.version")).isNotEqualTo("none");
      kv.put("shop/application-eu.yaml", "part: eu");
      eventually(() -> assertThat(values.get()).isEqualTo("eu -"));
    }
  }

  @Test
  void single_keys_override_documents_and_other_names_are_below_them(
      ClientOptions options, ConcordClient client) {
    var kv = client.kv();
    kv.put("shop/rate-limits.yaml", "{a: other, b: other, c: other, d: other, e: other, f: other}");
    kv.put("shop/application.yaml", "{b: boot, c: boot, d: boot, e: boot, f: boot}");
    Stream.of("c", "d", "e", "f").forEach(name -> kv.put("shop/" + name, "single"));
    kv.put("shop/application-eu.yaml", "{d: variant, e: variant, f: variant}");
    kv.put("shop/@eu/application.yaml", "{e: folder, f: folder}");
    kv.put("shop/@eu/f", "last");
    assertThat(
            resolved(
                options,
                "${a} ${b} ${c} ${d} ${e} ${f}",
                "spring.config.import=concord:shop",
                "spring.profiles.active=eu"))
        .isEqualTo("other boot single variant folder last");
  }

  @Test
  void a_document_that_may_belong_to_one_profile_is_refused(
      ClientOptions options, ConcordClient client) {
    int folders = 0;
    for (var relative : Set.of("db.yaml", "db-dev.properties", "application-prod.yaml")) {
      var folder = "shop" + folders++ + "/";
      client.kv().put(folder + relative, "");
      client.kv().put(folder + "db-prod.yaml", "db: prod");
      assertThatThrownBy(() -> resolved(options, "", "spring.config.import=concord:" + folder))
          .hasMessageContainingAll(folder + "db-prod.yaml", relative, "for one profile");
    }
    for (var alone : List.of("db-prod.yaml", "bootstrap-eu.yaml", "application-eu.YAML")) {
      var folder = "shop" + folders++ + "/";
      client.kv().put(folder + alone, "db: prod");
      assertThatThrownBy(() -> resolved(options, "", "spring.config.import=concord:" + folder))
          .hasMessageContainingAll(folder + alone, "for one profile");
    }
  }

  @Test
  void properties_are_utf8(ClientOptions options, ConcordClient client) {
    var location = "spring.config.import=concord:shop/";
    var key = "shop/application.properties";
    client.kv().put(key, "\uFEFFcity=北京 \\\\ü \\ö 😀 \\u00e4");
    assertThat(resolved(options, "${city}", location)).isEqualTo("北京 \\ü ö 😀 ä");

    client.kv().put(ByteString.copyFromUtf8(key), ByteString.copyFrom("city=Köln", ISO_8859_1));
    assertThatThrownBy(() -> resolved(options, "", location))
        .hasMessageContainingAll(key, "not UTF-8");
    assertThat(resolved(options, "${city}", location + "application.properties[encoding=latin1]"))
        .isEqualTo("Köln");
  }

  @Test
  void the_connection_can_come_from_a_profile_and_from_a_later_file(
      ClientOptions options, ConcordClient client, @TempDir Path directory) throws IOException {
    client.kv().put("shop/application.yaml", "spring.profiles.group.prod: eu");
    client.kv().put("shop/application-eu.yaml", "tax: 7");
    Files.writeString(directory.resolve("application.yaml"), "concord.keyspace: development");
    Files.writeString(
        directory.resolve("application-prod.yaml"), "concord.keyspace: " + options.keyspace());
    assertThat(
            resolved(
                withoutKeyspace(options),
                "${tax}",
                "spring.config.import=concord:shop/",
                "spring.config.location=" + directory.toUri(),
                "spring.profiles.active=prod"))
        .isEqualTo("7");
  }

  @Test
  void a_document_can_direct_its_imports_to_another_keyspace(
      ClientOptions options, ConcordClient client, @TempDir Path directory) throws IOException {
    var name = options.keyspace() + "-common";
    try (var admin = ConcordClient.open(options.withKeyspace("default"));
        var common = ConcordClient.open(options.withKeyspace(name))) {
      admin.keyspaces().create(name);
      common.kv().put("common/tax", "7");
      client.kv().put("common/tax", "0");
      client
          .kv()
          .put(
              "shop/application.yaml",
              "spring.config.import: concord:common/\nconcord.keyspace: " + name);
      var file =
          Files.writeString(
              directory.resolve("local.yaml"),
              "spring.config.import: concord:shop/\nconcord.keyspace: " + options.keyspace());
      assertThat(
              resolved(withoutKeyspace(options), "${tax}", "spring.config.import=" + file.toUri()))
          .isEqualTo("7");
      admin.keyspaces().dropByForce(name);
    }
  }

  @Test
  void a_disabled_import_is_empty(ClientOptions options, ConcordClient client) {
    client.kv().put("shop/tax", "7");
    assertThat(
            resolved(
                options, "${tax:-}", "spring.config.import=concord:shop/", "concord.enabled=false"))
        .isEqualTo("-");
  }
}
