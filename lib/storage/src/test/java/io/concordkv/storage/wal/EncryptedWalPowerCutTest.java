package io.concordkv.storage.wal;

import io.concordkv.storage.EncryptedFiles;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(EncryptedFiles.class)
@Tag("long")
class EncryptedWalPowerCutTest extends WalPowerCutTest {}
