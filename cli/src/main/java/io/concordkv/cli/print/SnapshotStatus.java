package io.concordkv.cli.print;

import io.concordkv.member.print.GoText;
import io.concordkv.member.print.JsonText;
import io.concordkv.node.etcdfile.EtcdSnapshotFile;

/// Prints the status of a snapshot file as `etcdutl snapshot status` does.
public record SnapshotStatus(EtcdSnapshotFile.Status status) {
  public void print(OutputFormat format) {
    print(format, new ResultOutput(System.out));
    System.out.flush();
  }

  public void print(OutputFormat format, ResultOutput out) {
    var hash = Integer.toHexString(status.hash());
    var size = GoText.humanBytes(status.totalBytes());
    switch (format) {
      case SIMPLE ->
          out.line(
              String.join(
                  ", ",
                  hash,
                  Long.toString(status.revision()),
                  Long.toString(status.totalKeys()),
                  size,
                  status.version()));
      case JSON ->
          out.line(
              new JsonText()
                  .open('{')
                  .name("hash")
                  .raw(Integer.toUnsignedString(status.hash()))
                  .name("revision")
                  .raw(status.revision())
                  .name("totalKey")
                  .raw(status.totalKeys())
                  .name("totalSize")
                  .raw(status.totalBytes())
                  .name("version")
                  .string(status.version())
                  .close('}')
                  .toString());
      case FIELDS -> {
        var _ =
            new FieldsText(out, false)
                .raw("Hash", Integer.toUnsignedString(status.hash()))
                .raw("Revision", status.revision())
                .raw("Keys", status.totalKeys())
                .raw("Size", status.totalBytes())
                .raw("Version", status.version());
      }
      case TABLE ->
          new TextTable("hash", "revision", "total keys", "total size", "version")
              .row(hash, status.revision(), status.totalKeys(), size, status.version())
              .print(out);
      case PROTOBUF -> throw format.unsupported();
    }
  }
}
