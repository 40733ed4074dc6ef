package io.concordkv.storage.engine;

import io.concordkv.storage.EncryptedFiles;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(EncryptedFiles.class)
@Tag("long")
class EncryptedEngineProperty extends EngineProperty {}
