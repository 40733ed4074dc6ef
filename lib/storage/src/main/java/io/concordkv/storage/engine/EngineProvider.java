package io.concordkv.storage.engine;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import java.util.List;
import java.util.function.BiConsumer;

/// Creates engines of one kind. [Engines] finds the providers that a jar names in
/// `META-INF/services/io.concordkv.storage.engine.EngineProvider`.
public interface EngineProvider {
  /// The name that selects the engine: lower-case letters, digits and `-`.
  String name();

  /// Whether durable writes exist when the directory is opened again. An engine in memory starts
  /// with the checkpoint in its directory, if there is one.
  boolean durable();

  /// All settings, in the order of the documentation.
  List<Setting> settings();

  /// Opens or creates the engine in `directory`, which no other component may use. Blocks.
  ///
  /// @param settings parsed by [#settings()]
  Engine open(Env env, String directory, Settings settings);

  /// Removes all files of a closed engine from `directory`, damaged or not. After an interruption
  /// the remaining files are not accepted as a complete engine. Blocks.
  void destroy(FileSystem files, String directory);

  /// Checks all files of a closed engine in `directory` and their consistency, and reports to
  /// `findings`. Read-only. Blocks. Returns the mark, or -1 if it is unknown.
  default long check(FileSystem files, String directory, Findings findings) {
    throw new ConcordException(
        ErrorCode.BAD_SETTING, "the engine " + name() + " has no check of its files");
  }

  /// Whether the engine supports [#check].
  default boolean hasCheck() {
    return false;
  }

  /// Checks one file of a closed engine by its own checksums and reports damage to `findings`. Much
  /// cheaper than [#check]; meant for a file that was just copied and is still in memory. Does
  /// nothing in engines whose checkpoints read and write each pair, since these copy no damage.
  default void checkCopy(FileSystem files, String directory, String name, Findings findings) {}

  /// Passes all readable pairs of a closed engine in `directory` to `pairs`: each key once, in
  /// ascending order, with its newest readable version. Reports losses to `findings`. Read-only.
  /// Blocks. Returns the mark, or -1 if it is unknown.
  default long rescue(
      FileSystem files, String directory, Findings findings, BiConsumer<Bytes, Bytes> pairs) {
    throw new ConcordException(
        ErrorCode.BAD_SETTING, "the engine " + name() + " cannot read damaged files");
  }
}
