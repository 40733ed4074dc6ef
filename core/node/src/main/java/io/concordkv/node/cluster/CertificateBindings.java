package io.concordkv.node.cluster;

import static io.concordkv.node.cluster.Declaration.Kind.CERTIFICATE;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The client certificates that are bound to a keyspace, in one version of the [ShardMap].
///
/// A binding is two declarations with the common name of the certificate, and with the same id:
///
/// | keyspace | name here | message | meaning |
/// |---|---|---|---|
/// | `default` | claim | empty | The certificate belongs to a tenant, and is refused elsewhere |
/// | the tenant's | grant | the user | The certificate is this user of this keyspace |
///
/// A claim without a matching grant blocks the certificate. A drop deletes the grant with its
/// keyspace, and leaves the claim. So the certificate reaches neither `default` nor a later
/// keyspace with the same name. A standby copies both like all declarations.
public record CertificateBindings(ShardMap map) {
  static final int MAX_IN_CLUSTER = 4096;
  private static final int MAX_NAME_BYTES = 128;
  private static final int DEFAULT = KeyspaceDescriptor.DEFAULT.id();

  /// The id of a claim that matches no grant.
  private static final long REVOKED = 0;

  /// The keyspace and the user of a certificate.
  ///
  /// @param keyspace the id of the keyspace, or 0 if the certificate is blocked. Both names are
  ///   then empty
  public record Binding(String certificate, int keyspace, String keyspaceName, String user) {
    public boolean isBlocked() {
      return keyspace == 0;
    }
  }

  public boolean isEmpty() {
    return map.declarations().all(CERTIFICATE).isEmpty();
  }

  /// All bound and blocked certificates, by name. It reads all declarations.
  public SortedMap<String, Binding> all() {
    var declarations = map.declarations();
    var all = new TreeMap<String, Binding>();
    for (var each : declarations.all(CERTIFICATE)) {
      var name = each.name();
      var keyspace = map.keyspace(each.keyspace());
      if (each.keyspace() == DEFAULT) {
        all.putIfAbsent(name, new Binding(name, 0, "", ""));
      } else if (keyspace != null && keyspace.isTenant() && isClaimed(each)) {
        // During a restore, the replaced keyspace and its successor both have the grant.
        var known = all.get(name);
        if (known == null || known.isBlocked() || !keyspace.isHidden()) {
          all.put(name, new Binding(name, keyspace.id(), keyspace.name(), user(each)));
        }
      }
    }
    return all;
  }

  /// The user of each certificate that is bound to `keyspace`, by certificate name.
  public SortedMap<String, String> usersOf(KeyspaceDescriptor keyspace) {
    var users = new TreeMap<String, String>();
    if (keyspace.isTenant()) {
      map.declarations().of(keyspace.id(), CERTIFICATE).stream()
          .filter(this::isClaimed)
          .forEach(grant -> users.put(grant.name(), user(grant)));
    }
    return users;
  }

  private boolean isClaimed(Declaration grant) {
    var claim = map.declarations().find(DEFAULT, CERTIFICATE, grant.name());
    return claim != null && claim.id() == grant.id();
  }

  private static String user(Declaration grant) {
    return new String(grant.message().toArray(), StandardCharsets.UTF_8);
  }

  /// The rows of all claims. In a map without grants, they block each of these certificates.
  public List<Row> claims() {
    return map.declarations().of(DEFAULT, CERTIFICATE).stream().map(Declaration::row).toList();
  }

  /// Returns the binding of a certificate, or null if it is neither bound nor blocked.
  public @Nullable Binding find(String certificate) {
    return all().get(certificate);
  }

  /// Binds a certificate, or changes its user. The update has no rows if the binding exists. Fails
  /// if a name is invalid, or the certificate is bound to another keyspace.
  ///
  /// @param id random; it tells this binding from earlier ones in backups
  public ShardMapUpdate bind(String certificate, String keyspaceName, String user, long id) {
    checkName("certificate name", certificate);
    checkName("user name", user);
    if (certificate.matches("(?i)(subject=|/)?\\s*CN\\s*=.*")
        || !certificate.equals(certificate.strip())) {
      throw refusal("give the common name alone, without CN= and without surrounding spaces");
    }
    var keyspace = map.keyspace(keyspaceName);
    if (keyspace == null || keyspace.isHidden()) {
      throw new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND);
    } else if (keyspace.closing()) {
      throw new ConcordException(ErrorCode.KEYSPACE_CLOSING);
    } else if (!keyspace.isTenant()) {
      throw refusal(
          "default and sharded keyspaces have the users of the cluster. Add the certificate name as a user of default instead");
    }
    var all = all();
    var known = all.get(certificate);
    var owner = known == null ? null : map.keyspace(known.keyspace);
    if (known == null && all.size() >= MAX_IN_CLUSTER) {
      throw refusal(
          "a cluster has at most %d bound or blocked certificates. Remove one with `concord tenant unbind --forget`"
              .formatted(MAX_IN_CLUSTER));
    } else if (owner != null && !owner.closing() && owner.id() != keyspace.id()) {
      throw refusal(
          "it is bound to the keyspace %s. Use another certificate name, or run `concord tenant unbind` first"
              .formatted(owner.name()));
    } else if (known != null && known.keyspace == keyspace.id() && known.user.equals(user)) {
      return new ShardMapUpdate(map.version(), List.of());
    }
    long valid = id == REVOKED ? 1 : id;
    var name = Bytes.wrap(user.getBytes(StandardCharsets.UTF_8));
    return new ShardMapUpdate(
        map.version(),
        List.of(
            claim(certificate, valid).row(),
            new Declaration(keyspace.id(), CERTIFICATE, certificate, valid, name).row()));
  }

  /// Blocks a certificate. Fails if it is neither bound nor blocked, unless `forget` is true.
  ///
  /// @param forget whether the certificate becomes like one that was never bound
  public ShardMapUpdate unbind(String certificate, boolean forget) {
    var rows = new ArrayList<Row>();
    for (var each : map.declarations().all(CERTIFICATE)) {
      if (each.name().equals(certificate)) {
        boolean blocks = each.keyspace() == DEFAULT && !forget;
        rows.add(blocks ? claim(certificate, REVOKED).row() : each.deletion());
      }
    }
    if (rows.isEmpty() && !forget) {
      throw refusal("no certificate of this name is bound. `concord tenant list` shows the names");
    }
    return new ShardMapUpdate(map.version(), rows);
  }

  /// The rows that give a restored keyspace its saved declarations. A backup may have bindings that
  /// were removed since, and a copy must not take the certificates of its original. So:
  /// - All present claims and grants stay.
  /// - A saved claim returns to `default` if the cluster has none of this name.
  /// - A saved grant returns only with the whole cluster.
  ///
  /// @param whole whether the target of the restore is an empty cluster
  public List<Row> rowsToRestore(int keyspace, Bytes exported, boolean whole) {
    var declarations = map.declarations();
    var wanted = new ArrayList<>(declarations.of(keyspace, CERTIFICATE));
    for (var saved : Declarations.read(keyspace, exported)) {
      boolean isClaim = saved.message().isEmpty();
      boolean returns = keyspace == DEFAULT ? isClaim : whole && !isClaim;
      if (saved.kind() != CERTIFICATE
          || (returns && declarations.find(keyspace, CERTIFICATE, saved.name()) == null)) {
        wanted.add(saved);
      }
    }
    return declarations.rowsToImport(keyspace, wanted);
  }

  /// The rows that give the certificates of a replaced keyspace to its successor.
  ///
  /// @param exported the saved declarations of the successor
  /// @param keepsUsers whether the successor has the present users. If not, its data may have
  ///   another owner, and only the bindings that the backup has too continue
  public List<Row> rowsToInherit(int replaced, int successor, Bytes exported, boolean keepsUsers) {
    var saved = Declarations.read(replaced, exported);
    return replaced == successor
        ? List.of()
        : map.declarations().of(replaced, CERTIFICATE).stream()
            .filter(each -> keepsUsers || saved.contains(each))
            .map(each -> each.in(successor).row())
            .toList();
  }

  private static Declaration claim(String certificate, long id) {
    return new Declaration(DEFAULT, CERTIFICATE, certificate, id, Bytes.EMPTY);
  }

  private static void checkName(String what, String name) {
    if (name.isEmpty()
        || name.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES
        || name.chars().anyMatch(Character::isISOControl)) {
      throw refusal(
          "a %s has 1 to %d bytes, and no control characters".formatted(what, MAX_NAME_BYTES));
    }
  }

  /// The error `BINDING_REFUSED` with its reason.
  public static ConcordException refusal(String reason) {
    var code = ErrorCode.BINDING_REFUSED;
    return new ConcordException(code, code.message() + ": " + reason);
  }
}
