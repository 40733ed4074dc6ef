package io.concordkv.storage;

import io.concordkv.testkit.SimEncryption;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// Runs the tests of a class with encrypted files.
public final class EncryptedFiles implements BeforeAllCallback, AfterAllCallback {
  @Override
  public void beforeAll(ExtensionContext context) {
    SimEncryption.use(SimEncryption.key("k1"));
  }

  @Override
  public void afterAll(ExtensionContext context) {
    SimEncryption.use(null);
  }
}
