package io.concordkv.cli.kubernetes;

import static io.concordkv.cli.kubernetes.TlsSecret.CERTIFICATE;
import static io.concordkv.cli.kubernetes.TlsSecret.KEY;
import static io.concordkv.cli.kubernetes.TlsSecret.TRUSTED;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.tls.context.IssuedCertificate;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Creates a certificate authority (CA) and its certificates as Secrets. A run can be repeated, and
/// continues an interrupted one.
///
/// - Trust changes only after the CA's Secret was deleted. All generated Secrets then get a new CA.
/// - A Secret with content from another source is never changed. If it does not trust the CA,
///   nothing is issued, because its holder would reject the new certificate.
/// - A CA signs only if its subject is the name of its Secret, as in every CA of the chart.
/// - A Secret has the type of its CA's Secret, and a new CA is `Opaque`. Helm revisions that
///   contain their certificates have the type `kubernetes.io/tls`. Kubernetes rejects a change of
///   the type, so a rollback to such a revision cannot restore a replaced CA.
final class SecretIssuer {
  /// The request for a certificate. The chart compares it to skip its Job.
  private static final String SUBJECT = "concordkv/subject";

  /// The serial number of a generated certificate. It shows whether the content was replaced.
  private static final String SERIAL = "concordkv/serial";

  /// Marks the Secrets that a Helm template generated.
  private static final String TEMPLATE_INPUTS = "concordkv/inputs";

  private static final Duration VALIDITY = Duration.ofDays(3650);
  private static final Duration CLOCK_SKEW = Duration.ofHours(1);

  /// A requested certificate.
  record Subject(String secret, String commonName, List<String> hosts) {
    static Subject parse(String text) {
      if (!text.matches("[-.a-z0-9]+=[^,]+(,[^,]+)*")) {
        throw new CommandFailure(
            ExitCode.BAD_ARGUMENTS, "expected SECRET=COMMON_NAME[,HOST...], but got " + text);
      }
      var parts = text.split("=", 2);
      var names = List.of(parts[1].split(",", -1));
      return new Subject(parts[0], names.getFirst(), names.subList(1, names.size()));
    }

    String names() {
      return hosts.isEmpty() ? commonName : commonName + "," + String.join(",", hosts);
    }
  }

  private final SecretStore store;
  private final String authorityName;
  private final Instant now;
  private final Consumer<String> progress;

  SecretIssuer(SecretStore store, String authorityName, Instant now, Consumer<String> progress) {
    this.store = store;
    this.authorityName = authorityName;
    this.now = now;
    this.progress = progress;
  }

  void issue(List<Subject> subjects) throws IOException {
    var stored = new HashMap<String, TlsSecret>();
    for (var subject : subjects) {
      var secret = store.get(subject.secret());
      if (secret != null) {
        stored.put(secret.name(), secret);
      }
    }
    // The CA is read last, so that it is never older than the Secrets of a concurrent run.
    var found = store.get(authorityName);
    var foreign =
        stored.values().stream()
            .filter(each -> hasForeignTrust(each, found))
            .map(TlsSecret::name)
            .sorted()
            .toList();
    if (!foreign.isEmpty()) {
      var problem =
          "the Secrets %s do not come from the CA in %s. Set tls.source=existing to keep them, or delete them to replace their CA"
              .formatted(String.join(", ", foreign), authorityName);
      boolean replacing = found == null && foreign.size() < stored.size();
      if (replacing || subjects.stream().anyMatch(each -> isDue(each, stored.get(each.secret())))) {
        throw new CommandFailure(ExitCode.ERROR, "nothing was issued, because " + problem);
      }
      progress.accept("Nothing was changed: " + problem);
      return;
    }
    var authority = found == null ? createAuthority() : found;
    for (var subject : subjects) {
      var old = stored.get(subject.secret());
      if (old == null) {
        store.create(sign(subject, authority, authority.file(CERTIFICATE)));
      } else if (!trusts(old, authority)) {
        store.replace(old, sign(subject, authority, authority.file(CERTIFICATE)));
      } else if (isDue(subject, old)) {
        store.replace(old, sign(subject, authority, old.file(TRUSTED)));
      } else {
        continue;
      }
      progress.accept("Issued " + subject.secret());
    }
    progress.accept("All certificates are current");
  }

  private boolean hasForeignTrust(TlsSecret secret, @Nullable TlsSecret authority) {
    if (authority == null) {
      return !isGenerated(secret);
    }
    return !trusts(secret, authority) && !(isGenerated(secret) && isGenerated(authority));
  }

  private static boolean trusts(TlsSecret secret, TlsSecret authority) {
    var certificate = authority.file(CERTIFICATE).strip();
    return !certificate.isEmpty() && secret.file(TRUSTED).contains(certificate);
  }

  /// Whether a Secret is missing, or was generated for other names.
  private boolean isDue(Subject subject, @Nullable TlsSecret secret) {
    if (secret == null) {
      return true;
    }
    var names = secret.annotations().get(SUBJECT);
    return isGenerated(secret)
        && !(names == null
            ? hosts(secret).equals(Set.copyOf(subject.hosts()))
            : names.equals(subject.names()));
  }

  private boolean isGenerated(TlsSecret secret) {
    var annotations = secret.annotations();
    if (annotations.containsKey(SERIAL)) {
      return certificate(secret).getSerialNumber().toString(16).equals(annotations.get(SERIAL));
    }
    return annotations.containsKey(TEMPLATE_INPUTS)
        && certificate(secret).getIssuerX500Principal().getName().equals("CN=" + authorityName);
  }

  private TlsSecret createAuthority() throws IOException {
    var subject = new Subject(authorityName, authorityName, List.of());
    var issued = IssuedCertificate.issue(request(subject, true), null);
    var secret = secret(subject, "Opaque", issued, issued.pem());
    store.create(secret);
    progress.accept("Created the CA " + authorityName);
    return secret;
  }

  private TlsSecret sign(Subject subject, TlsSecret authority, String trusted) {
    var name = certificate(authority).getSubjectX500Principal().getName();
    if (!name.equals("CN=" + authorityName)) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "nothing was issued, because the CA in the Secret %s is not from this chart: all its certificates could log in. Rename that Secret, or set tls.source=existing"
              .formatted(authorityName));
    }
    var issuer =
        IssuedCertificate.parse(
            "the Secret " + authorityName, authority.file(CERTIFICATE), authority.file(KEY));
    return secret(
        subject,
        authority.type(),
        IssuedCertificate.issue(request(subject, false), issuer),
        trusted);
  }

  private IssuedCertificate.Request request(Subject subject, boolean authority) {
    return new IssuedCertificate.Request(
        subject.commonName(),
        "",
        subject.hosts(),
        now.minus(CLOCK_SKEW),
        now.plus(VALIDITY),
        authority);
  }

  private static TlsSecret secret(
      Subject subject, String type, IssuedCertificate issued, String trusted) {
    var serial = issued.certificate().getSerialNumber().toString(16);
    // Helm would delete a Secret that the previous revision contains.
    var annotations =
        Map.of(SUBJECT, subject.names(), SERIAL, serial, "helm.sh/resource-policy", "keep");
    var files = Map.of(TRUSTED, trusted, CERTIFICATE, issued.pem(), KEY, issued.keyPem());
    return new TlsSecret(subject.secret(), type, "", annotations, files);
  }

  private static Set<String> hosts(TlsSecret secret) {
    try {
      var names = certificate(secret).getSubjectAlternativeNames();
      return names == null
          ? Set.of()
          : names.stream().map(name -> String.valueOf(name.get(1))).collect(Collectors.toSet());
    } catch (CertificateException e) {
      throw damaged(secret, e);
    }
  }

  private static X509Certificate certificate(TlsSecret secret) {
    try {
      var in = new ByteArrayInputStream(secret.file(CERTIFICATE).getBytes(UTF_8));
      return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
    } catch (CertificateException e) {
      throw damaged(secret, e);
    }
  }

  private static CommandFailure damaged(TlsSecret secret, CertificateException cause) {
    return new CommandFailure(
        ExitCode.ERROR,
        "the Secret %s has no valid tls.crt (%s): restore or delete it"
            .formatted(secret.name(), cause.getMessage()));
  }
}
