package io.concordkv.cli.top;

import io.concordkv.member.print.ShownText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import org.jline.terminal.Attributes;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jline.utils.AttributedString;
import org.jline.utils.AttributedStyle;
import org.jline.utils.InfoCmp.Capability;
import org.jline.utils.NonBlockingReader;
import org.jspecify.annotations.Nullable;

/// The whole terminal, until [#close] restores it. The end of the process restores it, too.
final class TopScreen implements AutoCloseable {
  private static final int CTRL_C = 3;
  private static final int CTRL_D = 4;
  private static final int DEFAULT_COLUMNS = 80;
  private static final int DEFAULT_ROWS = 24;

  private final Terminal terminal;
  private final Attributes before;
  private final Thread hook = new Thread(this::restore, "restore the terminal");
  private boolean restored;

  private TopScreen(Terminal terminal) {
    this.terminal = terminal;
    before = terminal.enterRawMode();
    var keys = terminal.getAttributes();
    keys.setLocalFlag(Attributes.LocalFlag.ISIG, false);
    terminal.setAttributes(keys);
    terminal.puts(Capability.enter_ca_mode);
    terminal.puts(Capability.cursor_invisible);
    terminal.puts(Capability.clear_screen);
    Runtime.getRuntime().addShutdownHook(hook);
  }

  /// Returns null if the terminal cannot move its cursor.
  static @Nullable TopScreen open() throws IOException {
    var terminal =
        TerminalBuilder.builder()
            .system(true)
            .dumb(true)
            .nativeSignals(false)
            .encoding(StandardCharsets.UTF_8)
            .graphemeCluster(false)
            .build();
    if (terminal.getStringCapability(Capability.cursor_address) == null) {
      terminal.close();
      return null;
    }
    return new TopScreen(terminal);
  }

  /// Shows as much of a reading as fits.
  ///
  /// @param problem why the reading is old, or empty if it is new
  synchronized void show(TopReading reading, String problem) {
    if (restored) {
      return;
    }
    var now = LocalTime.now(ZoneId.systemDefault()).truncatedTo(ChronoUnit.SECONDS);
    var all = new ArrayList<AttributedString>();
    all.add(
        new AttributedString("concord top  %tT  (q ends it)".formatted(now), AttributedStyle.BOLD));
    all.add(
        new AttributedString(
            ShownText.of(problem), AttributedStyle.BOLD.foreground(AttributedStyle.RED)));
    var size = terminal.getSize();
    int columns = size.getColumns() > 0 ? size.getColumns() : DEFAULT_COLUMNS;
    int rows = size.getRows() > 0 ? size.getRows() : DEFAULT_ROWS;
    var lines = TopText.of(reading, ZoneId.systemDefault(), rows - all.size());
    var plain = problem.isEmpty() ? AttributedStyle.DEFAULT : AttributedStyle.DEFAULT.faint();
    lines.forEach(
        line -> all.add(new AttributedString(line.text(), line.title() ? plain.inverse() : plain)));
    for (int row = 0; row < rows; row++) {
      terminal.puts(Capability.cursor_address, row, 0);
      if (row < all.size()) {
        // A character in the last column of the last row would scroll the screen.
        all.get(row).columnSubSequence(0, columns - 1).print(terminal);
      }
      terminal.puts(Capability.clr_eol);
    }
    terminal.flush();
  }

  /// Waits for `time`. Returns false at once if the user wants to end.
  boolean await(Duration time) throws IOException {
    long end = System.nanoTime() + time.toNanos();
    for (long left = time.toMillis(); left > 0; left = (end - System.nanoTime()) / 1_000_000) {
      switch (terminal.reader().read(left)) {
        case 'q', 'Q', CTRL_C, CTRL_D, NonBlockingReader.EOF -> {
          return false;
        }
        default -> {}
      }
    }
    return true;
  }

  private synchronized void restore() {
    if (!restored) {
      restored = true;
      // JLine's own hook may have closed the terminal.
      System.out.print("\033[?25h\033[?1049l");
      System.out.flush();
    }
  }

  @Override
  public void close() throws IOException {
    restore();
    terminal.setAttributes(before);
    terminal.close();
    Runtime.getRuntime().removeShutdownHook(hook);
  }
}
