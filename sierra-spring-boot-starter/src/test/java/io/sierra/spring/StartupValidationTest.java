package io.sierra.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.sierra.client.CommandHandler;
import io.sierra.client.Recorded;
import io.sierra.client.TypedEvents;
import io.sierra.testing.SystemTest;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Checks that misconfigured applications fail at startup with an explanation. */
@SuppressWarnings({"UnusedMethod", "UnusedVariable"}) // Spring would call them
class StartupValidationTest extends AbstractStarterTest {
    sealed interface UnnamedEvent {
        record Happened() implements UnnamedEvent {}
    }

    record WithoutName(TypedEvents<UnnamedEvent> events) {}

    record WithoutDecider(CommandHandler<String, Integer, ShopEvent> orders) {}

    static class WithoutDatabase {
        @Projection(name = "a", tables = "t")
        void on(ShopEvent event) {}
    }

    static class DuplicateName {
        @Projection(name = "größe", tables = "t")
        void one(ShopEvent event) {}

        @Projection(name = "größe", tables = "t", version = 2)
        void two(ShopEvent event) {}
    }

    static class InvalidTime {
        @Reaction(name = "a", allowExpiredUntil = "yesterday")
        void on(ShopEvent event) {}
    }

    static class TwoParameters {
        @Projection(name = "a", tables = "t")
        void on(ShopEvent event, String stream) {}
    }

    static class UntypedParameter {
        @Projection(name = "a", tables = "t")
        void on(List<Recorded<?>> events) {}
    }

    static class ReturnsFuture {
        @Reaction(name = "a")
        CompletableFuture<?> on(ShopEvent event) {
            return new CompletableFuture<>();
        }
    }

    static class AsyncHandler {
        @Async
        @Reaction(name = "a")
        void on(ShopEvent event) {}
    }

    static class RequiresNewTransaction {
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        @Projection(name = "a", tables = "t")
        void on(ShopEvent event) {}
    }

    @jakarta.transaction.Transactional(jakarta.transaction.Transactional.TxType.NOT_SUPPORTED)
    static class TransactionNotSupported {
        @Projection(name = "a", tables = "t")
        void on(ShopEvent event) {}
    }

    @Transactional
    static class PrivateHandler {
        @Projection(name = "a", tables = "t")
        private void on(ShopEvent event) {}
    }

    static class OtherTransactionManager {
        @Transactional("readModels")
        @Projection(name = "a", tables = "t")
        void on(ShopEvent event) {}
    }

    static class RetryableHandler {
        @Retryable
        @Projection(name = "a", tables = "t")
        void on(ShopEvent event) {}
    }

    @Scope(value = "prototype", proxyMode = ScopedProxyMode.TARGET_CLASS)
    static class ScopedBean {
        @Reaction(name = "a")
        void on(ShopEvent event) {}
    }

    static class BatchReaction {
        @Reaction(name = "a")
        void on(List<ShopEvent> events) {}
    }

    static class VersionZero {
        @Reaction(name = "a", version = 0)
        void on(ShopEvent event) {}
    }

    @EnableTransactionManagement
    static class TransactionProxyConfig {}

    static Stream<Arguments> mistakes() throws ClassNotFoundException {
        return Stream.of(
                arguments(
                        WithoutName.class,
                        "Happened has no @EventName",
                        "each with a unique @EventName"),
                arguments(
                        WithoutDecider.class,
                        "requires exactly one Decider bean",
                        "Decider<java.lang.String, java.lang.Integer"),
                arguments(
                        WithoutDatabase.class,
                        "requires exactly one DataSource bean",
                        "spring-boot-starter-jdbc"),
                arguments(DuplicateName.class, "has the same name, \"größe\", as", "a unique name"),
                arguments(
                        TwoParameters.class,
                        "TwoParameters.on has 2 parameters",
                        "Declare exactly one parameter"),
                arguments(
                        UntypedParameter.class,
                        "does not declare its event type",
                        "Recorded<OrderEvent>"),
                arguments(InvalidTime.class, "invalid allowExpiredUntil", "Set a time"),
                arguments(ReturnsFuture.class, "returns a value", "void"),
                arguments(AsyncHandler.class, "is @Async", "Remove"),
                arguments(RequiresNewTransaction.class, "its own propagation", "Remove"),
                arguments(OtherTransactionManager.class, "or transaction manager", "Remove"),
                arguments(RetryableHandler.class, "is @Retryable", "rolls back and retries"),
                arguments(TransactionNotSupported.class, "its own propagation", "Remove"),
                arguments(PrivateHandler.class, "cannot be called", "private and final"),
                arguments(ScopedBean.class, "belongs to a scoped bean", "singleton"),
                arguments(BatchReaction.class, "takes a batch", "Take a single event"),
                arguments(VersionZero.class, "a version of at least 1", "the annotation"),
                arguments(
                        Class.forName("samples.Suspended"),
                        "is a suspending function",
                        "runBlocking"));
    }

    @ParameterizedTest
    @MethodSource("mistakes")
    @SystemTest
    void invalidBean_failsStartupWithExplanation(Class<?> bean, String problem, String action) {
        assertExplained(
                application.withUserConfiguration(TransactionProxyConfig.class, bean),
                problem,
                action);
    }

    @Test
    void wrongNodeAddress_errorNamesTheProperty() {
        assertExplained(
                application.withPropertyValues("sierra.nodes=db1:port"),
                "'db1:port' is not a valid address",
                "sierra.nodes");
    }

    private static void assertExplained(
            ApplicationContextRunner wrong, String problem, String action) {
        wrong.run(context -> {
            assertThat(context).hasFailed();
            FailureAnalysis analysis =
                    Objects.requireNonNull(
                            new SierraSetupException.Analyzer()
                                    .analyze(Objects.requireNonNull(context.getStartupFailure())));
            assertThat(analysis.getDescription()).contains(problem);
            assertThat(analysis.getAction()).contains(action);
        });
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void startupFailure_isExplainedInSpringBootReport(CapturedOutput output) {
        var wrong =
                new SpringApplicationBuilder(SierraAutoConfiguration.class, ReturnsFuture.class)
                        .web(WebApplicationType.NONE);
        assertThatThrownBy(() -> wrong.run("--sierra.nodes=" + node.address()))
                .isInstanceOf(SierraSetupException.class);
        assertThat(output)
                .contains("APPLICATION FAILED TO START", "Change the return type to void");
    }
}
