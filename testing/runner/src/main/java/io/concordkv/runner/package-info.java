/// Runs the compiled tests of all modules, so that no module waits for the tests of another one.
///
/// [TestRun] takes each [TestClass] from a [ClassQueue] and gives it to a [WorkerProcess]: a JVM
/// with the class path and the working directory of one module. There, [TestWorker] runs it with
/// JUnit and replies with a [ClassResult]. [RunReport] prints the results.
@NullMarked
package io.concordkv.runner;

import org.jspecify.annotations.NullMarked;
