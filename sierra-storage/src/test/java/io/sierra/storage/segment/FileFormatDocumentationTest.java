package io.sierra.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the manual's tables of the file formats against the offsets in the code. */
class FileFormatDocumentationTest {
    private static final Path PAGES = Path.of("..", "docs", "reference");
    private static final String CONSTANT_END = "_OFFSET";
    private static final Pattern ROW = Pattern.compile("^\\| (\\d+) \\| \\d+ \\| (\\w+) \\|.*");

    @ParameterizedTest
    @CsvSource({
        "file-format.md, Segment header, segment.SegmentHeader",
        "file-format.md, Frame header, io.FrameLayout",
        "file-format.md, Events, io.EventLayout",
        "index-format.md, Index header, index.IndexFileHeader",
        "index-format.md, Event id entries, index.EventIdIndexEntryLayout",
        "index-format.md, Partition and stream entries, index.PositionIndexEntryLayout",
        "index-format.md, Catalog header, catalogue.CatalogueFileHeader"
    })
    void documentedOffsets_matchTheConstantsInTheCode(String page, String heading, String className)
            throws Exception {
        Map<Integer, String> documented = fieldsUnder(PAGES.resolve(page), heading);
        Map<Integer, String> constants = constantsOf(className);

        assertThat(documented).hasSizeGreaterThan(1);
        assertThat(documented.keySet()).isEqualTo(constants.keySet());
        // A field's name may also have its unit: createdAtNanos is at CREATED_AT_OFFSET.
        constants.forEach(
                (offset, name) -> assertThat(documented.get(offset)).startsWithIgnoringCase(name));
    }

    /** Returns the documented field names by offset, excluding reserved fields. */
    private static Map<Integer, String> fieldsUnder(Path page, String heading) throws IOException {
        Map<Integer, String> fields = new TreeMap<>();
        Files.readAllLines(page).stream()
                .dropWhile(line -> !line.equals("### " + heading))
                .skip(1)
                .takeWhile(line -> !line.startsWith("#"))
                .map(ROW::matcher)
                .filter(Matcher::matches)
                .forEach(row -> fields.put(Integer.valueOf(row.group(1)), row.group(2)));
        fields.values().removeIf("reserved"::equals);
        return fields;
    }

    private static Map<Integer, String> constantsOf(String className)
            throws ReflectiveOperationException {
        Map<Integer, String> constants = new TreeMap<>();
        for (Field field : Class.forName("io.sierra.storage." + className).getDeclaredFields()) {
            if (field.getName().endsWith(CONSTANT_END)) {
                field.setAccessible(true);
                constants.put(field.getInt(null), nameOf(field));
            }
        }
        constants.values().removeIf("reserved"::equals);
        return constants;
    }

    private static String nameOf(Field field) {
        return field.getName().replace(CONSTANT_END, "").replace("_", "").toLowerCase(Locale.ROOT);
    }
}
