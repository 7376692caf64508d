package io.sierra.server;

import static com.tngtech.archunit.base.DescribedPredicate.alwaysTrue;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMembers;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.CacheMode;
import com.tngtech.archunit.lang.ArchRule;
import io.sierra.cluster.NodeOptions;
import io.sierra.server.testing.ModuleSources;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Enforces the dependency rules between packages. Maven enforces the rules between modules. */
@AnalyzeClasses(
        packages = "io.sierra",
        importOptions = ArchitectureTest.MainCode.class,
        cacheMode = CacheMode.PER_CLASS)
@ArchTag("system") // importing all classes takes ten seconds, and ArchUnit ignores @SystemTest
final class ArchitectureTest {
    /** Excludes the test classes of all modules, in directories and in jars, and the fixtures. */
    static final class MainCode implements ImportOption {
        @Override
        public boolean includes(Location location) {
            return !location.contains("/test-classes/")
                    && !location.contains("-tests.jar")
                    && !location.contains("/io/sierra/testing/");
        }
    }

    private static final int MAX_CYCLE_SIZE = 14;
    private static final int MAX_PACKAGE_LINES = 11_000;

    @ArchTest
    static final ArchRule onlyHeapPlanReadsTheHeapSize =
            noClasses()
                    .that(DescribedPredicate.not(belongToAnyOf(HeapBudgetPlan.class)))
                    .should()
                    .callMethod(Runtime.class, "maxMemory");

    @ArchTest static final ArchRule protocol = mayOnlyUse("protocol");

    /**
     * The client shares only argument rules, ids, versions, feed tokens and kinds of errors with
     * the server.
     */
    @ArchTest
    static final ArchRule client =
            mayOnlyUse(
                    "client",
                    "protocol.argument",
                    "protocol.id",
                    "protocol.version",
                    "protocol.consumer",
                    "protocol.reply");

    /** Storage may use events and append results, but no commands or wire formats. */
    @ArchTest
    static final ArchRule storage =
            mayOnlyUse(
                    "storage",
                    "protocol.id",
                    "protocol.version",
                    "protocol.event",
                    "protocol.reply");

    @ArchTest static final ArchRule backup = mayOnlyUse("backup", "storage", "protocol");

    @ArchTest static final ArchRule cluster = mayOnlyUse("cluster", "storage", "protocol");

    /**
     * Consumers use the errors and the shared state of the server, but no commands or connections.
     */
    @ArchTest
    static final ArchRule consumers =
            mayOnlyUse(
                    "consumers",
                    "cluster",
                    "storage",
                    "protocol",
                    "server.info",
                    "server.resp",
                    "server.state",
                    "server.text");

    /** The other consumers build on subscriptions, and the two kinds of groups share nothing. */
    @ArchTest
    static final ArchRule subscriptionsKnowNoOtherConsumers =
            mayOnlyUse(
                    "consumers.subscription",
                    "consumers.gaps",
                    "cluster",
                    "storage",
                    "protocol",
                    "server");

    @ArchTest
    static final ArchRule streamGroupsUseOnlySubscriptions =
            mayOnlyUse(
                    "consumers.streamgroups",
                    "consumers.subscription",
                    "cluster",
                    "storage",
                    "protocol",
                    "server");

    @ArchTest static final ArchRule netty = confineLibraryTo("io.netty..", "server");
    @ArchTest static final ArchRule picocli = confineLibraryTo("picocli..", "server.cli", "tools");

    @ArchTest
    static final ArchRule jgroups = confineLibraryTo("org.jgroups..", "cluster.transport");

    /** Agrona's buffers and queues need a JVM flag that an embedding application may not set. */
    @ArchTest
    static final ArchRule onlyCollectionsComeFromAgrona =
            noClasses()
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage("org.agrona", "org.agrona.concurrent..");

    @ArchTest
    static final ArchRule onlyTheIoPackageUsesFileChannel =
            noClasses()
                    .that()
                    .resideInAnyPackage("io.sierra.storage..", "io.sierra.backup..")
                    .and()
                    .resideOutsideOfPackages("io.sierra.storage.io..")
                    .should()
                    .dependOnClassesThat()
                    .haveFullyQualifiedName("java.nio.channels.FileChannel");

    /** Log readers share one iterator, so they agree on frames, corruption and the log's end. */
    @ArchTest
    static final ArchRule onlyFrameWalkersAdvanceThroughALog =
            noClasses()
                    .that(
                            DescribedPredicate.not(
                                    belongToAnyOf(
                                            FrameWalk.class,
                                            ValidFrameFinder.class,
                                            FrameReader.class)))
                    .should()
                    .callMethod(FrameReader.class, "nextFileOffset")
                    .orShould()
                    .callMethod(ValidFrameFinder.class, "nextValidOffset", long.class)
                    .orShould()
                    .callMethod(
                            ValidFrameFinder.class,
                            "corruptionEndOffset",
                            FrameReader.Verdict.class);

    /** The replication logic also runs in a simulator, so it may use no I/O, threads or clock. */
    @ArchTest
    static final ArchRule replicationProtocolHasNoSideEffects =
            noClasses()
                    .that()
                    .resideInAPackage("io.sierra.cluster.partition..")
                    .should()
                    .dependOnClassesThat(
                            resideInAnyPackage(
                                            "java.io..",
                                            "java.nio..",
                                            "java.net..",
                                            "java.time..",
                                            "java.util.concurrent..",
                                            "org.jgroups..",
                                            "org.slf4j..",
                                            "io.sierra.storage..")
                                    .or(belongToAnyOf(Thread.class, System.class, Random.class)));

    /**
     * No package depends on itself through other packages. The entry points for embedding share
     * their packages with the options that they pass down. The client's public types form one layer
     * with its internal packages.
     */
    @ArchTest
    static final ArchRule cycles =
            slices().matching("io.sierra.(**)")
                    .should()
                    .beFreeOfCycles()
                    .ignoreDependency(
                            alwaysTrue(),
                            belongToAnyOf(
                                    StoreOptions.class, SegmentCodec.class, NodeOptions.class))
                    .ignoreDependency(
                            resideInAPackage("io.sierra.client.internal.."),
                            resideInAPackage("io.sierra.client"));

    @ArchTest
    static final ArchRule onlyTheClientHasInternalPackages =
            classes()
                    .that()
                    .resideInAPackage("..internal..")
                    .should()
                    .resideInAPackage("io.sierra.client..");

    @ArchTest
    static final ArchRule noClassIsDeprecated =
            noClasses().should().beAnnotatedWith(Deprecated.class);

    @ArchTest
    static final ArchRule noMemberIsDeprecated =
            noMembers().should().beAnnotatedWith(Deprecated.class);

    @ArchTest
    static final ArchRule dispatcherDoesNotDependOnCommandImplementations =
            noClasses()
                    .that()
                    .resideInAPackage("io.sierra.server.commands")
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage("io.sierra.server.commands.*..");

    @ArchTest
    static final ArchRule connectionsDoNotDependOnCommands =
            noClasses()
                    .that()
                    .resideInAPackage("io.sierra.server.connection..")
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage("io.sierra.server.commands..");

    @ArchTest
    static void packages_stayBelowSizeLimit(JavaClasses classes) throws IOException {
        Map<Path, Integer> lines = new TreeMap<>();
        for (Path file : ModuleSources.ofAll()) {
            lines.merge(file.getParent(), Files.readAllLines(file).size(), Integer::sum);
        }
        assertThat(lines)
                .isNotEmpty()
                .allSatisfy((directory, count) ->
                        assertThat(count)
                                .as(directory.toString())
                                .isLessThanOrEqualTo(MAX_PACKAGE_LINES));
    }

    @ArchTest
    static void dependencyCycles_stayBelowSizeLimit(JavaClasses classes) {
        assertThat(DependencyCycleFinder.of(classes))
                .isNotEmpty()
                .allSatisfy(component ->
                        assertThat(component).hasSizeLessThanOrEqualTo(MAX_CYCLE_SIZE));
    }

    @ArchTest
    static void dependencyCycles_stayWithinOnePackage(JavaClasses classes) {
        assertThat(DependencyCycleFinder.of(classes))
                .filteredOn(cycle ->
                        cycle.stream()
                                        .map(file -> file.substring(0, file.lastIndexOf('.')))
                                        .distinct()
                                        .count()
                                > 1)
                .isEmpty();
    }

    @ArchTest
    static final ArchRule ownedStateIsNotShared =
            fields().that()
                    .areDeclaredInClassesThat(areOwned())
                    .and()
                    .areNotAnnotatedWith(Published.class)
                    .should()
                    .notHaveModifier(JavaModifier.VOLATILE);

    @ArchTest
    static final ArchRule volatileFieldsAreAnnotatedPublished =
            fields().that()
                    .haveModifier(JavaModifier.VOLATILE)
                    .should()
                    .beAnnotatedWith(
                            DescribedPredicate.describe(
                                    "@Published",
                                    annotation ->
                                            annotation
                                                    .getRawType()
                                                    .getSimpleName()
                                                    .equals("Published")));

    private static ArchRule mayOnlyUse(String part, String... others) {
        String[] allowed =
                Stream.concat(Stream.of(part), Arrays.stream(others))
                        .map(name -> "io.sierra." + name + "..")
                        .toArray(String[]::new);
        DescribedPredicate<JavaClass> forbidden =
                resideInAPackage("io.sierra..")
                        .and(DescribedPredicate.not(resideInAnyPackage(allowed)));
        return noClasses()
                .that()
                .resideInAPackage("io.sierra." + part + "..")
                .should()
                .dependOnClassesThat(forbidden);
    }

    private static ArchRule confineLibraryTo(String library, String... parts) {
        String[] homes =
                Arrays.stream(parts).map(part -> "io.sierra." + part + "..").toArray(String[]::new);
        return noClasses()
                .that()
                .resideOutsideOfPackages(homes)
                .should()
                .dependOnClassesThat()
                .resideInAPackage(library);
    }

    private static DescribedPredicate<JavaClass> areOwned() {
        return DescribedPredicate.describe(
                "owned by one thread", type -> type.isAnnotatedWith(OwnedBy.class));
    }
}
