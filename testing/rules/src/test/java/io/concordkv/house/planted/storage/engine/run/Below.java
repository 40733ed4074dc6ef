package io.concordkv.house.planted.storage.engine.run;

import io.concordkv.house.planted.storage.engine.lsm.Above;

public record Below(Above above) {}
