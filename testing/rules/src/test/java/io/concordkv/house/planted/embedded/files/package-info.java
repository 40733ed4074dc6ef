/// An internal package with broken rules, for the test of the rules.
@NullMarked
package io.concordkv.house.planted.embedded.files;

import org.jspecify.annotations.NullMarked;
