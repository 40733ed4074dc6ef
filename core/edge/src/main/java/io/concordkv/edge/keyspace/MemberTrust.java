package io.concordkv.edge.keyspace;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.edge.secure.NativeSignatures;
import io.concordkv.node.members.MemberIntroductions;
import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.IssuedCertificate;
import io.concordkv.tls.context.TlsContext;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// How members recognise each other at their ports for clients, without settings. Each one tells
/// the others its card through [MemberIntroductions]. The format is docs/formats/node-frames.md.
///
/// | part of a card | use |
/// |---|---|
/// | a random key | signs the address and certificate of the client in each call that is passed on |
/// | the hash of the certificate of the ports | other members trust it, whatever its authority |
/// | the hash of a substitute | other members accept it from a client. A member makes one if its own ports would refuse its certificate |
///
/// Any thread may call it, except for [#refresh].
public final class MemberTrust {
  private static final int KEY_BYTES = 32;
  private static final Duration SUBSTITUTE_VALIDITY = Duration.ofDays(36_500);
  private static final Logger LOG = LoggerFactory.getLogger(MemberTrust.class);

  private final MemberIntroductions introductions;
  private final @Nullable TlsContext ports;
  private final TlsSettings dialing;
  private final Bytes key;

  /// The key and the certificates of each other member.
  private volatile Map<Long, Card> cards = Map.of();

  /// The certificate that this member has issued to itself for calls to the others, or null.
  private volatile @Nullable IssuedCertificate substitute;

  /// The certificate of the client ports in this member's card, or null without TLS.
  private @Nullable X509Certificate announced;

  /// The hashes are empty without such a certificate.
  private record Card(Bytes key, Bytes certificate, Bytes substitute) {}

  /// @param ports the certificates of the ports for clients, or null if they have no TLS
  /// @param dialing for connections to the ports of other members
  public MemberTrust(
      MemberIntroductions introductions, @Nullable TlsContext ports, TlsSettings dialing) {
    this.introductions = introductions;
    this.ports = ports;
    this.dialing = dialing;
    var random = new byte[KEY_BYTES];
    new SecureRandom().nextBytes(random);
    key = Bytes.wrap(random);
    if (ports != null) {
      ports.alsoTrust(certificate -> isKnown(certificate, Card::substitute));
      announced = ports.certificate();
    }
    announce();
  }

  /// Tells the others if the certificate of this member is renewed, and returns whether it is. Call
  /// it on one thread at a time.
  public boolean refresh() {
    var now = ports == null ? null : ports.certificate();
    if (Objects.equals(now, announced)) {
      return false;
    }
    announced = now;
    announce();
    return true;
  }

  private void announce() {
    var made = substitute;
    if (made == null && ports != null && ports.refusesOwnCertificate()) {
      // It has no common name, so it is no user.
      var now = Instant.now();
      made =
          IssuedCertificate.issue(
              new IssuedCertificate.Request(
                  "", "ConcordKV member", List.of(), now, now.plus(SUBSTITUTE_VALIDITY), false),
              null);
      substitute = made;
    }
    var card =
        new ByteWriter()
            .bytes(key)
            .bytes(hash(announced))
            .bytes(hash(made == null ? null : made.certificate()));
    introductions.announce(card.finish(), this::received);
  }

  private void received(Map<Long, Bytes> encoded) {
    var all = new HashMap<Long, Card>();
    encoded.forEach((member, card) -> {
      var in = new ByteReader(card);
      all.put(member, new Card(in.bytes(), in.bytes(), in.bytes()));
    });
    cards = all;
  }

  private boolean isKnown(X509Certificate certificate, Function<Card, Bytes> part) {
    return cards.values().stream().map(part).anyMatch(hash(certificate)::equals);
  }

  private static Bytes hash(@Nullable X509Certificate certificate) {
    try {
      return certificate == null
          ? Bytes.EMPTY
          : Bytes.wrap(MessageDigest.getInstance("SHA-256").digest(certificate.getEncoded()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("a parsed certificate has a hash", e);
    }
  }

  /// Returns the context of connections to the member at `host`.
  public TlsContext dialing(String host) {
    var context =
        TlsContext.client(dialing, host, substitute, problem -> LOG.warn("tls {}", problem));
    context.alsoTrust(certificate -> isKnown(certificate, Card::certificate));
    return context.preferNative(
        NativeSignatures::configure,
        provider -> LOG.info("forwarding tls to={} {}", host, provider));
  }

  /// Returns the signature of this member for `text`.
  Bytes sign(Bytes text) {
    return signature(key, text);
  }

  /// Whether `signature` is that of another member for `text`.
  boolean isSigned(long member, Bytes text, Bytes signature) {
    var card = cards.get(member);
    return card != null
        && MessageDigest.isEqual(signature(card.key, text).toArray(), signature.toArray());
  }

  private static Bytes signature(Bytes key, Bytes text) {
    try {
      var mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(key.toArray(), mac.getAlgorithm()));
      return Bytes.wrap(mac.doFinal(text.toArray()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has HMAC with SHA-256", e);
    }
  }
}
