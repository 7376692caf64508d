package io.sierra.storage.segment;

import io.sierra.protocol.internal.Internal;
import java.util.List;

/**
 * The part of {@link LostEntries} that a copy of the partition's events has to preserve.
 *
 * @param endSequence exclusive
 * @param versions the stream versions known to be lost, which must not be assigned again
 */
@Internal
public record LostRange(
        long firstSequence, long endSequence, List<LostEntries.Versions> versions) {}
