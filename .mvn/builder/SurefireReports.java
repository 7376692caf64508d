package io.sierra.build;

import java.io.File;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.maven.project.MavenProject;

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

    List<TestClassReport> read() {
        return reports().stream()
                .flatMap(file -> TestClassReport.read(file).stream())
                .collect(Collectors.toList());
    }

    private List<File> reports() {
        File[] files = directory.listFiles((parent, name) -> name.matches("TEST-.*\\.xml"));
        return Stream.of(files == null ? new File[0] : files)
                .filter(file -> file.lastModified() != earlier.getOrDefault(file, 0L))
                .collect(Collectors.toList());
    }
}
