package io.concordkv.edge.audit;

import io.concordkv.proto.v1.AuditCheck;
import io.concordkv.proto.v1.AuditEntryOrBuilder;
import io.concordkv.proto.v1.MemberAudit;
import io.concordkv.proto.v1.ReadAuditRequest;
import io.concordkv.proto.v1.ReadAuditResponse;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Searches and checks the audit log of this member while it is written. Any thread may call it.
public final class AuditReader {
  private final AuditRules rules;
  private final AtomicBoolean checking = new AtomicBoolean();

  /// The result of the last check of the hash chain, or null before the first one.
  private volatile @Nullable AuditCheck checked;

  AuditReader(AuditRules rules) {
    this.rules = rules;
  }

  /// Returns one page of this log. Blocks, and needs at most 8 MiB of memory meanwhile.
  ///
  /// @param member has the id of this member
  /// @param visible whether the caller may see an entry
  public ReadAuditResponse read(
      ReadAuditRequest request, MemberAudit.Builder member, Predicate<AuditEntryOrBuilder> visible)
      throws IOException {
    if (request.getVerify() && checking.compareAndSet(false, true)) {
      // A gigabyte takes many seconds. A virtual thread would occupy a carrier for that time.
      var _ = Thread.ofPlatform().name("audit-check").daemon(true).start(this::check);
    }
    var page = ReadAuditResponse.newBuilder();
    member
        .setSearchedMillis(
            new AuditSearch(request, member.getId(), visible, page).run(rules.directory()))
        .setScope(rules.scope().name().toLowerCase(Locale.ROOT))
        .setKeyed(rules.key() != null)
        .setChecking(checking.get());
    var last = checked;
    return page.addMembers(last == null ? member : member.setCheck(last)).build();
  }

  private void check() {
    var check = AuditCheck.newBuilder().setProblem("the check failed: see the log of the member");
    try {
      var result = verify();
      check.setFirst(result.first()).setLast(result.last());
      check.setLastHash(result.lastHash()).setProblem(result.problem());
    } catch (IOException failed) {
      check.setProblem("the files cannot be read: " + failed);
    } finally {
      checked = check.setTimeMillis(System.currentTimeMillis()).build();
      checking.set(false);
    }
  }

  private AuditVerifier.Result verify() throws IOException {
    try {
      return AuditVerifier.verify(rules.directory(), rules.key());
    } catch (NoSuchFileException trimmed) {
      // The log has deleted its oldest file meanwhile.
      return AuditVerifier.verify(rules.directory(), rules.key());
    }
  }
}
