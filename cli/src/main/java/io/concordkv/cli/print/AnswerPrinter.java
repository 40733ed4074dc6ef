package io.concordkv.cli.print;

import com.google.protobuf.Message;
import io.concordkv.member.print.JsonText;
import io.concordkv.proto.etcdserverpb.ResponseHeader;

/// Prints responses whose JSON form is the message itself.
public record AnswerPrinter(ResultOutput out, OutputFormat format, boolean hex) {
  /// Prints a response that has only a header.
  public void changed(Message answer, ResponseHeader header, String simple) {
    print(answer, () -> out.line(simple), () -> fields(header));
  }

  /// @param simple prints the format `simple`
  /// @param fields prints the format `fields`
  public void print(Message answer, Runnable simple, Runnable fields) {
    switch (format) {
      case SIMPLE -> simple.run();
      case FIELDS -> fields.run();
      case JSON -> out.line(JsonText.of(answer));
      case PROTOBUF -> out.bytes(answer.toByteString());
      case TABLE -> throw format.unsupported();
    }
  }

  public FieldsText fields(ResponseHeader header) {
    return new FieldsText(out, hex).header(header);
  }
}
