/// A real server for the JUnit tests of other programs: see [io.concordkv.junit.ConcordTest].
@NullMarked
package io.concordkv.junit;

import org.jspecify.annotations.NullMarked;
