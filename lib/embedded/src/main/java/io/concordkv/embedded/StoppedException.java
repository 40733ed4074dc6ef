package io.concordkv.embedded;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The store accepts no more calls: it was closed, or it failed with the cause of this exception. A
/// write that ends with this exception may be there after the next opening or not.
public final class StoppedException extends RuntimeException {
  StoppedException(String reason, @Nullable Throwable cause) {
    super(reason, cause);
  }

  /// Returns the exception for a call to a closed store. It has no cause.
  public static StoppedException closed() {
    return new StoppedException("the store is closed", null);
  }

  /// Returns the exception for a store that `cause` has stopped. The message names the plugin that
  /// threw it, if any.
  public static StoppedException failed(Throwable cause) {
    if (isLossOfFiles(cause)) {
      return new StoppedException(
          "the store has stopped: "
              + cause.getMessage()
              + ". Acknowledged writes may be lost. Close it, put its files back or restore a"
              + " backup, and keep other programs out of its directory",
          cause);
    }
    return new StoppedException(
        "the store has stopped after an error: "
            + pluginOf(cause)
            + Objects.requireNonNullElse(cause.getMessage(), cause.toString())
            + (cause instanceof OutOfMemoryError
                ? ". Raise -Xmx, or lower Options.withMemoryLimit and the engine's sizes"
                : "")
            + ". Close it, remove the cause and open it again: every write acknowledged as durable"
            + " is there",
        cause);
  }

  /// Whether the store has stopped because another program deleted or replaced its files.
  boolean hasLostFiles() {
    return isLossOfFiles(getCause());
  }

  private static boolean isLossOfFiles(@Nullable Throwable cause) {
    return (cause instanceof ConcordException loss && loss.code() == ErrorCode.FILES_LOST)
        || (cause instanceof FileException file && file.kind() == FileException.Kind.NOT_FOUND);
  }

  /// An equal exception for a close. `try`-with-resources cannot add an exception to itself.
  StoppedException copy() {
    return new StoppedException(String.valueOf(getMessage()), getCause());
  }

  /// The exception of a close that could not sync the log.
  StoppedException unsaved() {
    return new StoppedException(
        "writes that were acknowledged after the last sync may be lost, because " + getMessage(),
        getCause());
  }

  /// The name of the plugin in which `cause` was thrown, as a prefix, or an empty string if there
  /// is none.
  private static String pluginOf(Throwable cause) {
    for (var frame : cause.getStackTrace()) {
      var loader = frame.getClassLoaderName();
      if (loader != null && loader.startsWith("plugin ")) {
        return loader + ": ";
      }
    }
    return "";
  }
}
