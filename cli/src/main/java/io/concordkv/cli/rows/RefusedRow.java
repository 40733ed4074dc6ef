package io.concordkv.cli.rows;

/// The reason why one row is left out. The import continues with the next one.
public final class RefusedRow extends RuntimeException {
  public RefusedRow(String reason) {
    super(reason, null, false, false);
  }
}
