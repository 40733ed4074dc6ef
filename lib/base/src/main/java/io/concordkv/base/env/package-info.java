/// The interfaces to the outside world: time, random numbers, files and threads.
///
/// A node is a deterministic function of its inputs. All inputs come through one [Env], except the
/// network, which comes through `transport.Transport`. [RealEnv] is the production environment. The
/// testkit has a simulated one with virtual time, disks that lose unsynced data, and a seed for all
/// random choices.
///
/// Code with an `Env` runs on its event loop and never blocks. Blocking work runs on [Workers]: a
/// worker gets immutable input, and its result is posted to the loop.
///
/// This package is internal, except for `Clock`, `Env`, `FileException`, `FileSystem`, `Measure`,
/// `Scheduler`, `StoredFile`, `Timer`, `Workers`.
@NullMarked
package io.concordkv.base.env;

import org.jspecify.annotations.NullMarked;
