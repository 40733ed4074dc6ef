package io.concordkv.member.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The settings from profiles. No request is sent.
final class S3SettingsTest {
  private static final String KEYS = "[default]\naws_access_key_id=a\naws_secret_access_key=b\n";

  private static S3Settings settings(Path directory, String profiles, Map<String, String> options)
      throws IOException {
    var file = Files.writeString(directory.resolve("config"), profiles);
    return new S3Settings(options, Map.of("AWS_CONFIG_FILE", file.toString()));
  }

  /// Fails with the URL of a request.
  private static void read(S3Settings settings) {
    try (var client =
        settings.client(
            S3Route.of(Map.of()),
            url -> {
              throw new IllegalStateException(url.toString());
            })) {
      var _ = client.getObjectAsBytes(get -> get.bucket("bucket").key("k"));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "endpoint_url=http://localhost:1\n",
        "services=own\n[services own]\ns3=\n  endpoint_url=http://localhost:1\n"
      })
  void the_endpoint_of_a_profile_has_the_bucket_in_the_path(String lines, @TempDir Path directory)
      throws IOException {
    var settings = settings(directory, KEYS + lines, Map.of());
    assertThatThrownBy(() -> read(settings)).hasMessageContaining("http://localhost:1/bucket/k");
  }

  @Test
  void a_profile_without_a_region_gets_that_of_the_bucket(@TempDir Path directory)
      throws IOException {
    var profiles =
        settings(
                directory,
                KEYS + "[profile own]\nregion=eu-west-1\n",
                Map.of("region", "cn-north-1"))
            .profilesWithRegions()
            .profiles();
    assertThat(profiles.values())
        .map(each -> each.name() + " " + each.property("region").orElseThrow())
        .containsExactlyInAnyOrder("default cn-north-1", "own eu-west-1");
  }

  @Test
  void a_profile_of_aws_login_looks_for_its_session(@TempDir Path directory) throws IOException {
    var settings =
        settings(
            directory,
            "[default]\nendpoint_url=http://localhost:1\nlogin_session=arn:aws:iam::1:user/absent\n",
            Map.of());
    assertThatThrownBy(() -> read(settings)).hasMessageContaining("You must re-authenticate");
  }
}
