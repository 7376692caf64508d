package com.example.axon;

import io.sierra.client.EventTypes;
import io.sierra.client.SierraClient;
import io.sierra.client.test.TestStore;
import java.util.UUID;
import java.util.stream.Stream;
import org.axonframework.eventsourcing.eventstore.AggregateBasedStorageEngineTestSuite;
import org.axonframework.messaging.core.unitofwork.ProcessingContext;
import org.axonframework.messaging.core.unitofwork.StubProcessingContext;
import org.axonframework.messaging.eventhandling.EventMessage;
import org.axonframework.messaging.eventhandling.processing.streaming.token.GlobalSequenceTrackingToken;
import org.axonframework.messaging.eventhandling.processing.streaming.token.TrackingToken;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs Axon's test suite for storage engines. On a server, each test needs an empty partition. */
class AcceptanceTest extends AggregateBasedStorageEngineTestSuite<SierraEventStorageEngine> {
    private static final String EXCLUDED_TEST =
            "sourcingAnEmptyEventStoreReturnsAnExpectedConsistencyMarker()";

    @RegisterExtension
    static final ExecutionCondition EXCLUDED =
            test ->
                    test.getDisplayName().equals(EXCLUDED_TEST)
                            ? ConditionEvaluationResult.disabled(
                                    "demands a marker that Axon has called a bug and mended in"
                                            + " 5.0.5 (#4437)")
                            : ConditionEvaluationResult.enabled("");

    private final SierraClient client = TestStore.open();

    @Override
    protected SierraEventStorageEngine buildStorageEngine() {
        String context =
                Stream.generate(() -> UUID.randomUUID().toString())
                        .limit(1_000)
                        .filter(name ->
                                !client.store(EventTypes.raw())
                                        .readPartition(client.partitionOf(name))
                                        .limit(1)
                                        .iterator()
                                        .hasNext())
                        .findFirst()
                        .orElseThrow(() -> new IllegalStateException("no partition is empty"));
        return new SierraEventStorageEngine(client, converter, context);
    }

    @AfterEach
    void close() {
        testSubject.close();
        client.close();
    }

    @Override
    protected ProcessingContext processingContext() {
        return new StubProcessingContext();
    }

    @Override
    protected long globalSequenceOfEvent(long position) {
        return position - 1;
    }

    @Override
    protected TrackingToken trackingTokenAt(long position) {
        return new GlobalSequenceTrackingToken(position - 1);
    }

    @Override
    protected EventMessage convertPayload(EventMessage original) {
        return original.withConvertedPayload(String.class, converter);
    }
}
