package io.concordkv.cli.kubernetes;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.tls.context.IssuedCertificate;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class SecretIssuerTest {
  private static final String MEMBER = "member=concordkv:member,a.example,*.a.example";
  private static final String ROOT = "root=root";

  private static final class Namespace implements SecretStore {
    final Map<String, TlsSecret> secrets = new HashMap<>();
    int writesLeft = Integer.MAX_VALUE;

    Namespace() throws IOException {
      issue(MEMBER, ROOT);
    }

    @Override
    public @Nullable TlsSecret get(String name) {
      return secrets.get(name);
    }

    @Override
    public void create(TlsSecret secret) throws IOException {
      if (writesLeft-- == 0) {
        throw new IOException("interrupted");
      }
      assertThat(secrets.put(secret.name(), secret)).isNull();
    }

    @Override
    public void replace(TlsSecret old, TlsSecret secret) throws IOException {
      assertThat(secrets.remove(old.name())).isEqualTo(old);
      create(secret);
    }

    void issue(String... subjects) throws IOException {
      new SecretIssuer(this, "ca", Instant.EPOCH, _ -> {})
          .issue(Stream.of(subjects).map(SecretIssuer.Subject::parse).toList());
    }

    TlsSecret secret(String name) {
      return requireNonNull(get(name));
    }

    X509Certificate certificate(String name) {
      return IssuedCertificate.parse(
              name, secret(name).file("tls.crt"), secret(name).file("tls.key"))
          .certificate();
    }

    void copyContent(Namespace from, String... names) {
      for (var name : names) {
        var old = secret(name);
        secrets.put(
            name,
            new TlsSecret(name, old.type(), "", old.annotations(), from.secret(name).files()));
      }
    }

    void markAsRendered() {
      secrets.replaceAll((name, old) ->
          new TlsSecret(
              name,
              "kubernetes.io/tls",
              "",
              name.equals("ca") ? Map.of() : Map.of("concordkv/inputs", "1"),
              old.files()));
    }

    void assertOneAuthority(String type) throws GeneralSecurityException {
      for (var each : secrets.values()) {
        certificate(each.name()).verify(certificate("ca").getPublicKey());
        assertThat(each.file("ca.crt")).isEqualTo(secret("ca").file("tls.crt"));
        assertThat(each.type()).isEqualTo(type);
      }
    }
  }

  @Test
  void only_missing_and_renamed_certificates_are_issued() throws Exception {
    for (boolean rendered : List.of(false, true)) {
      var space = new Namespace();
      if (rendered) {
        space.markAsRendered();
      }
      var before = Map.copyOf(space.secrets);
      space.issue(MEMBER, ROOT);
      assertThat(space.secrets).isEqualTo(before);

      space.issue(MEMBER + ",b.example", ROOT, "user=app");
      assertThat(space.secrets.values()).contains(before.get("ca"), before.get("root"));
      assertThat(space.certificate("member").getSubjectAlternativeNames()).hasSize(3);
      assertThat(space.certificate("user").getSubjectX500Principal().getName()).isEqualTo("CN=app");
      space.assertOneAuthority(rendered ? "kubernetes.io/tls" : "Opaque");
    }
  }

  @Test
  void a_certificate_names_the_key_of_its_authority() throws IOException {
    var space = new Namespace();
    var id = space.certificate("ca").getExtensionValue("2.5.29.14");
    assertThat(space.certificate("root").getExtensionValue("2.5.29.35"))
        .endsWith(Arrays.copyOfRange(id, 4, id.length));
  }

  @Test
  void a_deleted_authority_is_replaced_after_an_interruption_at_any_write() throws Exception {
    for (int writes = 0; writes < 3; writes++) {
      var space = new Namespace();
      space.markAsRendered();
      space.secrets.remove("ca");
      space.writesLeft = writes;
      assertThatThrownBy(() -> space.issue(MEMBER, ROOT)).hasMessage("interrupted");
      space.issue(MEMBER, ROOT);
      assertThat(space.secrets).hasSize(3);
      space.assertOneAuthority("Opaque");
    }
  }

  @Test
  void replaced_content_stays_with_and_without_the_authority() throws IOException {
    var space = new Namespace();
    space.copyContent(new Namespace(), "member", "root");
    assertNothingIsIssued(space);
    space.secrets.remove("ca");
    assertNothingIsIssued(space);
  }

  @Test
  void secrets_of_a_second_rendering_do_not_return_to_the_first_authority() throws IOException {
    var space = new Namespace();
    space.markAsRendered();
    space.copyContent(new Namespace(), "member", "root");
    assertNothingIsIssued(space);
  }

  @Test
  void a_replacement_that_cannot_cover_all_secrets_fails() throws IOException {
    var space = new Namespace();
    space.copyContent(new Namespace(), "root");
    space.secrets.remove("ca");
    assertThatThrownBy(() -> space.issue(MEMBER, ROOT)).hasMessageContaining("Secrets root do not");
  }

  @Test
  void a_foreign_authority_signs_nothing() throws IOException {
    var space = new Namespace();
    new SecretIssuer(space, "company", Instant.EPOCH, _ -> {}).issue(List.of());
    var files = space.secret("company").files();
    space.secrets.clear();
    space.create(new TlsSecret("ca", "kubernetes.io/tls", "", Map.of(), files));
    assertThatThrownBy(() -> space.issue(MEMBER, ROOT)).hasMessageContaining("not from this chart");
    assertThat(space.secrets).containsOnlyKeys("ca");
  }

  private static void assertNothingIsIssued(Namespace space) throws IOException {
    var before = Map.copyOf(space.secrets);
    space.issue(MEMBER, ROOT);
    assertThatThrownBy(() -> space.issue(MEMBER, ROOT, "user=app"))
        .hasMessageContaining("member, root do not come from the CA");
    assertThat(space.secrets).isEqualTo(before);
  }
}
