/// Reads the settings of each subject into the record of the code that uses them.
///
/// This package is internal.
@NullMarked
package io.concordkv.member.options;

import org.jspecify.annotations.NullMarked;
