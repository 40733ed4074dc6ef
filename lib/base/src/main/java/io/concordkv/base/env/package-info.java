/// The interfaces to the outside world: time, random numbers, files and threads. A custom storage
/// engine gets them from its store.
///
/// A node is a deterministic function of its inputs. All inputs come through one [Env], except the
/// network. Production has a real environment. The tests have a simulated one with virtual time,
/// disks that lose unsynced data, and a seed for all random choices.
///
/// Code with an `Env` runs on its event loop and never blocks. Blocking work runs on [Workers]: a
/// worker gets immutable input, and its result is posted to the loop.
///
/// Only ConcordKV implements these interfaces, so they can gain methods in any release.
@NullMarked
package io.concordkv.base.env;

import org.jspecify.annotations.NullMarked;
