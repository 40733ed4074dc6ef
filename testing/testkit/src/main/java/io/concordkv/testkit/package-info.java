/// Deterministic simulation and other tools for tests.
///
/// [Simulation] runs events in virtual time. [SimEnv] is the environment of one simulated node,
/// with loops ([SimLoop]), workers and a disk ([SimDisk], [SimFileSystem]) that can lose unsynced
/// data. All random numbers come from one seed, through separate named streams, so that a new user
/// does not change the numbers of the others.
///
/// [SimThreads] runs blocking client threads, one at a time.
///
/// [Gen] draws values for property tests, and [GoldenTranscript] runs transcripts.
///
/// [ChildProcess] runs a real program, with its log, waits and signals.
///
/// [GeneratedPage], [NameServer] and [PluginJar] serve the tests of several modules.
@NullMarked
package io.concordkv.testkit;

import org.jspecify.annotations.NullMarked;
