package io.concordkv.cli.migrate;

import com.google.protobuf.ByteString;
import io.concordkv.cli.source.KeySpan;
import io.concordkv.member.print.JsonText;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import java.util.Base64;
import java.util.Locale;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/// The position of a migration. It is stored in the target, in the same transactions as the copied
/// keys, so a restarted tool continues exactly where the last one stopped.
///
/// Invariant: the target has all changes of the source before `revision`, at all keys before
/// `next`. Keys after `next` may be older.
///
/// @param run random number of the run that wrote this state
/// @param write number of the write within the run
/// @param source id of the source cluster
/// @param history the id of the source's history, or empty if the source names none
/// @param prefix prefix of the copied keys
/// @param next first key that is not copied; without meaning after the phase COPYING
/// @param revision first revision of the source whose changes the target may lack
/// @param settled last revision at which a page was copied. The target equals the source only when
///   `revision` is greater
record MigrationState(
    long run,
    long write,
    long source,
    String history,
    ByteString prefix,
    Phase phase,
    ByteString next,
    long revision,
    long settled) {
  /// The phases of a migration, in their order.
  enum Phase {
    /// Copies all keys, and compares those that the target already has.
    COPYING,
    /// Applies new changes.
    FOLLOWING,
    /// As FOLLOWING, but keys in the target have leases, which expire without the tool.
    FINISHING
  }

  /// Returns the state before the first page.
  ///
  /// @param header a recent response of the source
  static MigrationState first(ResponseHeader header, KeySpan span) {
    long revision = header.getRevision();
    return new MigrationState(
        0,
        0,
        header.getClusterId(),
        "",
        span.prefix(),
        Phase.COPYING,
        span.start(),
        revision + 1,
        revision);
  }

  MigrationState written(long byRun, long number) {
    return new MigrationState(
        byRun, number, source, history, prefix, phase, next, revision, settled);
  }

  /// Returns the state before the first page of another copy.
  ///
  /// @param newRevision first revision that a running watch delivers
  MigrationState restarted(ByteString start, long newRevision) {
    return new MigrationState(
        run, write, source, history, prefix, Phase.COPYING, start, newRevision, newRevision - 1);
  }

  MigrationState inHistory(String id) {
    return new MigrationState(run, write, source, id, prefix, phase, next, revision, settled);
  }

  MigrationState in(Phase other) {
    return new MigrationState(run, write, source, history, prefix, other, next, revision, settled);
  }

  MigrationState at(long newRevision) {
    return new MigrationState(
        run, write, source, history, prefix, phase, next, newRevision, settled);
  }

  MigrationState copiedTo(ByteString key, long asOf) {
    return new MigrationState(
        run, write, source, history, prefix, phase, key, revision, Math.max(settled, asOf));
  }

  ByteString encode() {
    var json = new JsonText().open('{').name("run").raw(run).name("write").raw(write);
    json.name("source").string(Long.toHexString(source)).name("prefix").base64(prefix);
    json.name("history").string(history);
    json.name("phase").string(phase.name().toLowerCase(Locale.ROOT)).name("next").base64(next);
    json.name("revision").raw(revision).name("settled").raw(settled).close('}');
    return ByteString.copyFromUtf8(json.toString());
  }

  /// Returns an empty result if `text` is no state.
  static Optional<MigrationState> decode(ByteString text) {
    try {
      var json = JsonMapper.shared().readTree(text.toStringUtf8());
      return Optional.of(
          new MigrationState(
              json.get("run").longValue(),
              json.get("write").longValue(),
              Long.parseUnsignedLong(json.get("source").asString(), 16),
              json.path("history").asString(""),
              bytes(json.get("prefix").asString()),
              Phase.valueOf(json.get("phase").asString().toUpperCase(Locale.ROOT)),
              bytes(json.get("next").asString()),
              json.get("revision").longValue(),
              json.get("settled").longValue()));
    } catch (JacksonException | NullPointerException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private static ByteString bytes(String base64) {
    return ByteString.copyFrom(Base64.getDecoder().decode(base64));
  }
}
