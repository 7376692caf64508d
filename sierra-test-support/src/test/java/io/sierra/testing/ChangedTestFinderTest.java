package io.sierra.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

final class ChangedTestFinderTest {
    private static final String RELEASED =
            """
            class OrderTest {
                private final int limit = 1;

                @Test
                void places() {
                    place();

                    expect(2);
                }

                @Test
                void pays() {
                    expect(3);
                }
            }
            """;

    @Test
    void addedTest_changesNothing() {
        assertThat(changesIn(RELEASED.replace("\n}", "\n\n    @Test\n    void ships() {}\n}")))
                .isEmpty();
    }

    @Test
    void editedOrRenamedTest_hasChanged() {
        assertThat(changesIn(RELEASED.replace("(2)", "(4)"))).containsExactly("places");
        assertThat(changesIn(RELEASED.replace("(3);", "(3);\n        reset();")))
                .containsExactly("pays");
        assertThat(changesIn(RELEASED.replace("pays", "refunds"))).containsExactly("pays");
    }

    @Test
    void editedFieldOrRemovedClass_changesTheClassAndItsUsers() {
        assertThat(changesIn(RELEASED.replace("= 1", "= 10")))
                .containsExactlyInAnyOrder("OrderTest", "Direct", "Indirect")
                .isEqualTo(changesIn(""));
    }

    private static Set<String> changesIn(String current) {
        ChangedTestFinder finder = new ChangedTestFinder();
        finder.compare("OrderTest", RELEASED, current);
        addUnchanged(finder, "Direct", "OrderTest");
        addUnchanged(finder, "Indirect", "Direct");
        addUnchanged(finder, "Unrelated", "Object");
        return finder.changedNames();
    }

    private static void addUnchanged(ChangedTestFinder finder, String name, String superclass) {
        String source = "class " + name + " extends " + superclass + " {}";
        finder.compare(name, source, source);
    }
}
