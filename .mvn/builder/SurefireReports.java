package io.sierra.build;

import java.io.File;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.apache.maven.project.MavenProject;
import org.w3c.dom.Document;
import org.xml.sax.SAXException;

/** The XML reports of one test run. Create this object before the run starts. */
final class SurefireReports {
    private final File directory;

    /** The modification times of the reports that earlier runs left in the directory. */
    private final Map<File, Long> earlier = new HashMap<>();

    SurefireReports(MavenProject module) {
        directory =
                new File(
                        module.getBuild().getDirectory(),
                        module.getProperties().getProperty("tests.reports"));
        reports().forEach(file -> earlier.put(file, file.lastModified()));
    }

    int classCount() {
        return reports().size();
    }

    TestCounts counts() {
        return reports().stream()
                .map(SurefireReports::read)
                .reduce(TestCounts.NONE, TestCounts::plus);
    }

    private List<File> reports() {
        File[] files = directory.listFiles((parent, name) -> name.matches("TEST-.*\\.xml"));
        return Stream.of(files == null ? new File[0] : files)
                .filter(file -> file.lastModified() != earlier.getOrDefault(file, 0L))
                .collect(Collectors.toList());
    }

    private static TestCounts read(File file) {
        try {
            Document report =
                    DocumentBuilderFactory.newDefaultInstance().newDocumentBuilder().parse(file);
            return new TestCounts(
                    count(report, "testcase"),
                    count(report, "failure") + count(report, "error"),
                    count(report, "skipped"));
        } catch (IOException | ParserConfigurationException | SAXException e) {
            System.out.println("The test counts exclude the unreadable report " + file + ": " + e);
            return TestCounts.NONE;
        }
    }

    private static int count(Document report, String element) {
        return report.getElementsByTagName(element).getLength();
    }
}
