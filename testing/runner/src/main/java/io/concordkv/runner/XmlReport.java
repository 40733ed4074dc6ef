package io.concordkv.runner;

import io.concordkv.runner.TestResult.Status;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import javax.xml.stream.XMLOutputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamWriter;

/// Writes the results of a run as JUnit XML. JUnit's own reporter runs inside a worker, so it would
/// miss a JVM that has crashed, and the classes that never started.
final class XmlReport {
  /// The characters that XML 1.0 cannot represent.
  private static final Pattern ILLEGAL =
      Pattern.compile("[^\\t\\n\\r\\x20-\\x{D7FF}\\x{E000}-\\x{FFFD}\\x{10000}-\\x{10FFFF}]");

  private XmlReport() {}

  static void write(Path file, List<RunReport.Finished> classes)
      throws IOException, XMLStreamException {
    Files.createDirectories(file.toAbsolutePath().getParent());
    try (var out = Files.newBufferedWriter(file)) {
      var xml = XMLOutputFactory.newDefaultFactory().createXMLStreamWriter(out);
      xml.writeStartDocument("UTF-8", "1.0");
      xml.writeStartElement("testsuites");
      for (var each : classes) {
        writeSuite(xml, each);
      }
      xml.writeEndDocument();
      xml.close();
    }
  }

  private static void writeSuite(XMLStreamWriter xml, RunReport.Finished suite)
      throws XMLStreamException {
    var result = suite.result();
    start(xml, "testsuite", suite.test().name(), suite.time().toMillis());
    xml.writeAttribute("tests", Integer.toString(result.tests().size()));
    xml.writeAttribute("failures", Integer.toString(result.with(Status.FAILED).size()));
    xml.writeAttribute("errors", "0");
    xml.writeAttribute("skipped", Integer.toString(result.with(Status.SKIPPED).size()));
    for (var test : result.tests()) {
      start(xml, "testcase", test.name(), test.millis());
      xml.writeAttribute("classname", suite.test().name());
      if (test.status() != Status.PASSED) {
        xml.writeStartElement(test.status() == Status.FAILED ? "failure" : "skipped");
        xml.writeAttribute("message", legal(test.detail().lines().findFirst().orElse(test.name())));
        xml.writeCharacters(legal(test.detail()));
        xml.writeEndElement();
      }
      xml.writeEndElement();
    }
    xml.writeEndElement();
  }

  private static void start(XMLStreamWriter xml, String element, String name, long millis)
      throws XMLStreamException {
    xml.writeCharacters("\n");
    xml.writeStartElement(element);
    xml.writeAttribute("name", legal(name));
    xml.writeAttribute("time", BigDecimal.valueOf(millis, 3).toPlainString());
  }

  private static String legal(String text) {
    return ILLEGAL.matcher(text).replaceAll("?");
  }
}
