/// A storage package with a broken rule, for the test of the rules.
@NullMarked
package io.concordkv.house.planted.storage.engine.lsm;

import org.jspecify.annotations.NullMarked;
