/// A storage package with a broken rule, for the test of the rules.
@NullMarked
package io.concordkv.house.planted.storage.engine.run;

import org.jspecify.annotations.NullMarked;
