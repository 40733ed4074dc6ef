package io.concordkv.tls.context;

import static io.concordkv.tls.context.DraftCertificate.authority;
import static io.concordkv.tls.context.DraftCertificate.leaf;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.DraftCertificate.Signed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class OwnPeerRulesTest {
  private static final String HOST = "127.0.0.1";

  private final Signed root = authority("CN=root").selfSigned();
  private final Signed valid = member("e1", HOST).signedBy(root);
  private final TlsSettings accepting;
  private final TlsSettings dialing;

  OwnPeerRulesTest(@TempDir Path directory) throws IOException {
    var files = new MemoryHandshake(directory);
    var authorities = files.file(root.pem());
    accepting = files.presenting(valid).withAuthorities(authorities);
    dialing = files.presenting(valid).withAuthorities(authorities);
  }

  private static DraftCertificate member(String name, String address) {
    return leaf("CN=" + name).names(new GeneralName(GeneralName.iPAddress, address));
  }

  private OwnPeerRules rules(String allowedName, boolean addressChecked) {
    var names = List.of(allowedName);
    return new OwnPeerRules(
        TlsContext.server(
            accepting.withAllowed(names, List.of()).withAddressChecked(addressChecked),
            true,
            _ -> {}),
        TlsContext.client(dialing.withAllowed(names, List.of()), "", true, _ -> {}),
        List.of(HOST));
  }

  private static void write(TlsSettings files, Signed certificate) throws IOException {
    Files.writeString(Path.of(files.certFile()), certificate.pem());
    Files.writeString(Path.of(files.keyFile()), certificate.keyPem());
  }

  /// Returns the rejection of a renewal, or an empty text, and undoes the renewal.
  private String renew(OwnPeerRules rules, TlsSettings files, Signed next) throws IOException {
    write(files, next);
    var rejection = rules.rejection().orElse("");
    write(files, valid);
    assertThat(rules.rejection()).isEmpty();
    return rejection;
  }

  @Test
  void both_certificates_must_pass_each_rule() throws IOException {
    var rules = rules("e1", true);
    for (var files : List.of(accepting, dialing)) {
      assertThat(renew(rules, files, member("e1", HOST).signedBy(root))).isEmpty();
      assertThat(renew(rules, files, member("e9", HOST).signedBy(root))).contains("must be e1");
      assertThat(renew(rules, files, member("e1", HOST).expired().signedBy(root)))
          .contains("expired");
      assertThat(renew(rules, files, member("e1", HOST).selfSigned())).contains("not trusted");
      assertThat(renew(rules, files, member("e1", "127.0.0.2").signedBy(root)))
          .contains("not for " + HOST);
    }
  }

  @Test
  void each_certificate_needs_only_the_usage_of_its_role() throws IOException {
    var rules = rules("e1", true);
    var server = member("e1", HOST).uses(KeyPurposeId.id_kp_serverAuth).signedBy(root);
    var client = member("e1", HOST).uses(KeyPurposeId.id_kp_clientAuth).signedBy(root);
    assertThat(renew(rules, accepting, server)).isEmpty();
    assertThat(renew(rules, dialing, client)).isEmpty();
    assertThat(renew(rules, accepting, client)).contains("serverAuth");
    assertThat(renew(rules, dialing, server)).contains("clientAuth");
  }

  @Test
  void the_authority_in_use_must_stay_in_the_file() throws IOException {
    var rules = rules("e1", true);
    Files.writeString(Path.of(accepting.authoritiesFile()), authority("CN=new").selfSigned().pem());
    assertThat(rules.rejection().orElseThrow()).contains("unknown authority");
  }

  @Test
  void an_unchecked_address_may_differ() throws IOException {
    assertThat(renew(rules("e1", false), dialing, member("e1", "127.0.0.2").signedBy(root)))
        .isEmpty();
  }

  @Test
  void a_member_may_allow_only_the_names_of_the_others() {
    assertThat(rules("e2", true).rejection()).isEmpty();
  }
}
