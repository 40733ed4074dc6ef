package io.concordkv.cli.backup;

import com.google.protobuf.ByteString;
import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.v1.BackupStatusResponse;
import java.util.LinkedHashMap;
import tools.jackson.databind.json.JsonMapper;

/// A command about backups. The default keyspace serves its calls.
abstract class OfBackups extends ClientCommand {
  ConcordClient cluster() {
    return session().client(options().client(session()).withKeyspace("default"));
  }

  BackupStatusResponse status() {
    try {
      return cluster().backups().status();
    } catch (ClientException.Rejected refused) {
      if (refused.isUnsupported()) {
        throw failure(
            refused.endpoint()
                + " runs etcd, which has no backups of clusters; use `concord snapshot save`");
      }
      throw refused;
    }
  }

  /// Fails if this is the cluster's first backup and `--yes` is missing. The first backup changes
  /// the data format, which prevents a downgrade.
  static void requireFormat(BackupStatusResponse status, boolean agreed) {
    if (!status.getFormatInUse() && !agreed) {
      throw failure(
          "the first backup changes the format of the cluster's data, and older releases cannot open it afterwards. Nothing was changed. Repeat the command with --yes");
    }
  }

  /// Whether the cluster has no key and no second keyspace.
  boolean isEmpty() {
    var all = ByteString.copyFrom(new byte[1]);
    var count = RangeRequest.newBuilder().setKey(all).setRangeEnd(all).setCountOnly(true).build();
    try {
      return cluster().kv().range(count).getCount() == 0
          && cluster().keyspaces().list().size() == 1;
    } catch (ClientException.Rejected _) {
      // A standby, a former primary and a shadow reject the read, but can adopt a repository.
      return false;
    }
  }

  /// Whether the result is printed as JSON. Refuses the formats that these commands lack.
  boolean json() {
    refuse(OutputFormat.FIELDS, OutputFormat.PROTOBUF);
    return format() == OutputFormat.JSON;
  }

  /// Prints a result: a line for people, or names and values as a JSON object.
  void result(String line, Object... fields) {
    out().line(json() ? object(fields) : ShownText.of(line));
  }

  static String object(Object... fields) {
    var all = new LinkedHashMap<Object, Object>();
    for (int i = 0; i < fields.length; i += 2) {
      all.put(fields[i], fields[i + 1]);
    }
    return JsonMapper.shared().writeValueAsString(all);
  }

  void warn(String text) {
    session().err().println("Warning: " + ShownText.of(text));
  }

  static String counted(int count, String noun) {
    return count + " " + noun + (count == 1 ? "" : "s");
  }

  static CommandFailure failure(String message) {
    return new CommandFailure(ExitCode.ERROR, ShownText.of(message));
  }
}
