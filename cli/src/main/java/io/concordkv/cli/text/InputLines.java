package io.concordkv.cli.text;

import io.concordkv.member.text.ByteText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/// Lines of a stream, with all their bytes. A line ends with LF or CR LF; the last one may lack it.
/// A byte order mark before the first line is left out.
public final class InputLines {
  private final InputStream in;
  private final byte[] buffer = new byte[8192];
  private int at;
  private int end;
  private boolean begun;

  public InputLines(InputStream in) {
    this.in = in;
  }

  /// Returns the next line without its terminator, or null after the last one.
  public @Nullable String next() throws IOException {
    var line = new ByteArrayOutputStream();
    while (true) {
      if (at == end) {
        at = 0;
        end = Math.max(0, in.read(buffer));
        if (end == 0) {
          return line.size() == 0 ? null : text(line);
        }
      }
      var start = at;
      while (at < end && buffer[at] != '\n') {
        at++;
      }
      line.write(buffer, start, at - start);
      if (at < end) {
        at++;
        return text(line);
      }
    }
  }

  private String text(ByteArrayOutputStream line) {
    var text = ByteText.decode(line.toByteArray());
    if (!begun && text.startsWith("\ufeff")) {
      text = text.substring(1);
    }
    begun = true;
    return text.endsWith("\r") ? text.substring(0, text.length() - 1) : text;
  }
}
