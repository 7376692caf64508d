package io.sierra.apicheck;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CompatibilityTest {
    @TempDir Path root;

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
"""
class A {}                                   | class B {}                                    | p.Api$A: removed
class O { public class A {} }                | class O { class A {} }                        | p.Api$O$A: removed
class O { public class A {} }                | class O { protected class A {} }              | kind, visibility
class O { public static class A {} }         | class O { public class A {} }                 | kind, visibility
interface A {}                               | class A {}                                    | kind, visibility
class A<T> {}                                | class A<T extends Number> {}                  | type parameters
class A { public void m() {} }               | class A {}                                    | public void m()
class A { public int f; }                    | class A {}                                    | public int f
class A { public A(int i) {} }               | class A {}                                    | public new(int)
class A { protected void m() {} }            | class A { void m() {} }                       | less visible
class A { public void m() {} }               | class A { protected void m() {} }             | less visible
enum A { X, Y }                              | enum A { X }                                  | p.Api$A Y
interface A { int m(); }                     | interface A { long m(); }                     | result types changed
interface A { List<String> m(); }            | interface A { List<Long> m(); }               | generic signature
interface A { void m(int... i); }            | interface A { void m(int[] i); }              | variable number
class A { public void m() {} }               | class A { public static void m() {} }         | now static
class A { public static int f; }             | class A { public int f; }                     | no longer static
class A { public void m() {} }               | class A { public final void m() {} }          | now final
final class A { public int f; }              | final class A { public final int f = 0; }     | now final
class A {}                                   | final class A {}                              | now final, sealed
interface A {}                               | sealed interface A {} record B() implements A {} | now final, sealed
class A {}                                   | abstract class A {}                           | class is now abstract
interface A { default void m() {} }          | interface A { void m(); }                     | now abstract
class A implements Cloneable {}              | class A {}                                    | no longer a supertype
interface A extends List<String> {}          | interface A extends List<Long> {}             | no longer a supertype
interface A {}                               | interface A { void m(); }                     | requires void m()
interface A {}                               | interface A extends Runnable {}               | requires void run()
abstract class A {}                          | abstract class A { abstract void m(); }       | requires void m()
@interface A {}                              | @interface A { int value(); }                 | requires int value()
record A(int x) {}                           | record A(int x, int y) { public A(int x) { this(x, 0); } } | record patterns
record A(int x, int y) {}                    | record A(int y, int x) {}                     | record patterns
interface A { void m(); }                    | interface A { void m() throws IOException; }  | now throws the checked
interface A { void m() throws IOException; } | interface A { void m(); }                     | no longer declares
class A { public A() {} } class B extends A {} | class A {} class B extends A { B() {} }     | less visible
interface A { static void m() {} }           | interface S { static void m() {} } interface A extends S {} | removed
class O { static class H { public void m() {} } public static class A extends H {} } | class O { static class H {} public static class A extends H {} } | p.Api$O$A: public void m()
""")
    void incompatibleChange_failsEvenAfterAnUpdate(String before, String after, String message)
            throws IOException {
        SampleProject project = changed(before, after);

        assertThat(project.update()).contains("break applications").contains(message);
        assertThat(project.check()).contains("break applications").contains(message);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
"""
class A { public int f; public void m() {} } | class S { public int f; public void m() {} } class A extends S {}
interface A { List<String> m(); }            | interface S<T> { List<T> m(); } interface A extends S<String> {}
class A implements Cloneable {}              | class S implements Cloneable {} class A extends S {}
class A { protected void m() {} }            | class A { public void m() {} }
class A { void m() {} private int f; }       | class A {}
final class A { protected void m() {} }      | final class A {}
final class A { public void m() {} }         | final class A { public final void m() {} }
class A { private A() {} }                   | final class A { private A() {} }
class A {}                                   | class A<T> {}
interface A<T> { <U> T m(U u); }             | interface A<X> { <Y> X m(Y y); }
interface A {}                               | interface A { default void m() {} }
interface A { void m(); }                    | interface A { default void m() {} }
interface A { void m(); }                    | interface A { void m() throws IllegalStateException; }
interface A { void m() throws IOException; } | interface A { void m() throws IOException, EOFException; }
@interface A {}                              | @interface A { int value() default 0; }
abstract class A { A() {} }                  | abstract class A { A() {} public abstract void m(); }
sealed interface A {} record B(int x) implements A {} | sealed interface A { int x(); } record B(int x) implements A {}
interface S { Object m(); } record A() implements S { public Object m() { return 1; } } | interface S { Object m(); } record A() implements S { public Long m() { return 1L; } }
""")
    void compatibleChange_passesAfterAnUpdate(String before, String after) throws IOException {
        SampleProject project = changed(before, after);

        assertThat(project.update()).isEmpty();
        assertThat(project.check()).isEmpty();
    }

    private SampleProject changed(String before, String after) throws IOException {
        SampleProject project = new SampleProject(root);
        project.compile(before);
        assertThat(project.update()).isEmpty();
        project.compile(after);
        return project;
    }
}
