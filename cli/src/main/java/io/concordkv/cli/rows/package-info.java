/// Reads files of CSV and JSON Lines as people save them, and gives each row as a JSON object.
/// Where a file has two readings, it stops and names the option that decides.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.rows;

import org.jspecify.annotations.NullMarked;
