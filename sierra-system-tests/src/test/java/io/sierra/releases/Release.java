package io.sierra.releases;

import java.nio.file.Path;
import java.util.Locale;

/** The releases that have an archive, oldest first. */
enum Release {
    V0_1_0_BUILD_1("e30364e"),
    V0_1_0_BUILD_2("01e81964"),
    V0_1_0_BUILD_3("f8244ad8"),
    V0_2_0("6e0bf516"),
    V0_4_0("44fe331c"),
    V0_5_0("6a71eeaf"),
    V0_6_0("188c6f6a"),
    V0_7_0("a6881184"),
    V0_8_0("07b8c5e79"),
    V0_9_0("caefe3fcf"),
    V0_10_0("1c20d61ed"),
    V0_11_0("579efa297");

    /** A kind of stored data, and the first release that wrote it. */
    enum Feature {
        CLUSTERS(V0_1_0_BUILD_2),
        USERS(V0_1_0_BUILD_2),
        ERASURES(V0_1_0_BUILD_3),
        LONG_STREAM_IDS(V0_1_0_BUILD_3),
        GROUPS(V0_1_0_BUILD_3),
        PROCESSORS(V0_1_0_BUILD_3),
        TRIMS(V0_2_0),
        DELIVERY_LIMITS(V0_2_0),
        STREAM_GROUPS(V0_2_0),
        DEADLINES(V0_4_0),
        FEED(V0_4_0),
        COMPRESSION(V0_5_0),
        CONTINUOUS_BACKUPS(V0_5_0),
        REJECTIONS(V0_6_0),
        CONNECTOR(V0_8_0),
        PYTHON_READ_MODELS(V0_9_0),

        /** Sequence jumps, held deadlines, cells and a remembered login. */
        RESTORED_CLUSTERS(V0_11_0);

        private final Release since;

        Feature(Release since) {
            this.since = since;
        }
    }

    private final String commit;

    Release(String commit) {
        this.commit = commit;
    }

    String commit() {
        return commit;
    }

    boolean has(Feature feature) {
        return compareTo(feature.since) >= 0;
    }

    Path archive() {
        return Path.of("src/test/resources/releases", name().toLowerCase(Locale.ROOT) + ".tar.xz");
    }
}
