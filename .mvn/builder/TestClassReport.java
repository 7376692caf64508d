package io.sierra.build;

import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Document;
import org.w3c.dom.Element;
import org.xml.sax.SAXException;

/** Surefire's XML report of one test class. */
final class TestClassReport {
    private final String className;
    private final Duration time;
    private final TestCounts counts;

    private TestClassReport(Element suite) {
        className = suite.getAttribute("name");
        time = Duration.ofMillis((long) (Double.parseDouble(suite.getAttribute("time")) * 1000));
        int failed = count(suite, "failure") + count(suite, "error");
        counts = new TestCounts(count(suite, "testcase"), failed, count(suite, "skipped"));
    }

    /** Prints a warning and returns nothing if the file is unreadable. */
    static Optional<TestClassReport> read(File file) {
        try {
            Document report =
                    DocumentBuilderFactory.newDefaultInstance().newDocumentBuilder().parse(file);
            return Optional.of(new TestClassReport(report.getDocumentElement()));
        } catch (IOException
                | ParserConfigurationException
                | SAXException
                | NumberFormatException e) {
            System.out.println("The test counts exclude the unreadable report " + file + ": " + e);
            return Optional.empty();
        }
    }

    String className() {
        return className;
    }

    Duration time() {
        return time;
    }

    TestCounts counts() {
        return counts;
    }

    private static int count(Element suite, String element) {
        return suite.getElementsByTagName(element).getLength();
    }
}
