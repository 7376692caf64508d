package io.sierra.apicheck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ApiCheckTest {
    private static final String ACCEPTED =
            """
            Reason: It cannot be forwarded.
            Replacement: None.
              p.Api: public abstract void m()
            """;

    private SampleProject project;

    @BeforeEach
    void createProject(@TempDir Path root) throws IOException {
        project = new SampleProject(root);
    }

    @Test
    void newPublicType_failsUntilItIsListed() throws IOException {
        project.compile("");

        assertThat(project.check()).contains("not listed", "-Pupdate-api", "\n  p.Api\n");
        assertThat(project.signatures()).isEmpty();
        assertThat(project.update()).isEmpty();
        assertThat(project.check()).isEmpty();
    }

    @Test
    void newPublicMember_failsUntilItIsListed() throws IOException {
        release("");
        project.compile("default void m() {}");

        assertThat(project.check()).contains("not listed", "p.Api: public void m()");
    }

    @Test
    void internalPackage_isNotListed() throws IOException {
        project.compileFile("package p.internal.deep; public class Api { public void m() {} }");

        assertThat(project.check()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "public void m() {}",
                "public int f;",
                "public A(int i) {}",
                "public class B {}"
            })
    void internalAnnotation_excludesNewDeclaration_butFailsOnReleasedOne(String declaration)
            throws IOException {
        String annotated = "class A { A() {} @Internal " + declaration + " }";
        release("class A { A() {} }");
        project.compile(annotated);
        assertThat(project.check()).isEmpty();

        release(annotated.replace("@Internal", ""));
        project.compile(annotated);
        assertThat(project.update()).contains("break applications", "@Internal");
    }

    @Test
    void internalAbstractMethod_stillBreaksImplementations() throws IOException {
        release("");
        project.compile("@Internal void m();");

        assertThat(project.check()).contains("existing implementations lack");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "sierra-cluster",
                "sierra-server-common",
                "sierra-groups",
                "sierra-tools",
                "sierra-server"
            })
    void update_refusesAdditionsToFrozenModule(String module, @TempDir Path root)
            throws IOException {
        SampleProject frozen = new SampleProject(root, module);
        frozen.compile("");

        assertThat(frozen.update()).contains("accept no new public API", "p.Api");
        assertThat(frozen.signatures()).doesNotContain("p.Api");
    }

    @ParameterizedTest
    @ValueSource(strings = {"sierra-storage", "sierra-server"})
    void update_addsOnlyTypesOfTheEmbeddingPage(String module, @TempDir Path root)
            throws IOException {
        SampleProject embedded = new SampleProject(root, module);
        embedded.writeEmbeddingPage("Use `Api` and `Api.Needed`.");
        embedded.compile("class Needed {} class Other {}");

        assertThat(embedded.update()).contains("accept no new public API", "p.Api$Other");
        assertThat(embedded.signatures()).contains("p.Api$Needed").doesNotContain("p.Api$Other");
    }

    @ParameterizedTest
    @CsvSource({"sierra-storage, true", "sierra-server, false"})
    void update_addsMembersToTheEngineButNotTheServer(
            String module, boolean isAdded, @TempDir Path root) throws IOException {
        SampleProject embedded = new SampleProject(root, module);
        embedded.writeEmbeddingPage("Use `Api`.");
        embedded.compile("");
        assertThat(embedded.update()).isEmpty();
        embedded.compile("default void added() {}");

        assertThat(embedded.update().isEmpty()).isEqualTo(isAdded);
        assertThat(embedded.signatures().contains("added()")).isEqualTo(isAdded);
    }

    @Test
    void update_writesReadableSignatures() throws IOException {
        release("<X> List<X> m(X x) throws IOException;");

        assertThat(project.signatures())
                .endsWith(
                        """
                        p.Api
                          is interface
                          extensible
                          requires java.util.List m(java.lang.Object)
                          public abstract java.util.List m(java.lang.Object) \
                        as <M1> java.util.List<M1> m(M1) throws java.io.IOException
                        """);
    }

    @Test
    void update_keepsTheLinesOfRemovedApi() throws IOException {
        release("void m(); class A {}");
        String before = project.signatures();
        project.compile("");

        assertThat(project.update()).contains("p.Api$A: removed", "accepted-breaks.txt");
        assertThat(project.signatures()).isEqualTo(before);
    }

    @Test
    void acceptedBreakingChange_doesNotHideOtherBreakingChanges() throws IOException {
        release("void m(); void n();");
        project.accept(ACCEPTED);

        project.compile("void n();");
        assertThat(project.check()).isEmpty();
        project.compile("");
        assertThat(project.check()).contains("void n()").doesNotContain("void m()");
    }

    @Test
    void acceptedBreakThatNoLongerExists_fails() throws IOException {
        release("void m();");
        project.accept(ACCEPTED);

        assertThat(project.check()).contains("match no break", "p.Api: public abstract void m()");
    }

    @Test
    void acceptedBreakWithoutReason_fails() throws IOException {
        release("");
        project.accept(ACCEPTED + "\n  p.Other: removed\n");

        assertThatThrownBy(project::check).hasMessageContainingAll("Reason:", "p.Other: removed");
    }

    private void release(String types) throws IOException {
        project.compile(types);
        assertThat(project.update()).isEmpty();
    }
}
