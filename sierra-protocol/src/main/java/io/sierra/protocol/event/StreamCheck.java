package io.sierra.protocol.event;

import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;

/**
 * A transaction's precondition on a stream that it need not write to: {@code ECHECK <stream_id>
 * <version|exists|empty>}.
 *
 * @param eventsBefore number of the transaction's events that precede the check, which is validated
 *     as if those events were stored
 */
public record StreamCheck(StreamId streamId, ExpectedVersion expectedVersion, int eventsBefore) {}
