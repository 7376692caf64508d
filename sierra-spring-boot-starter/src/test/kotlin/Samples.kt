package samples

import io.sierra.client.EventName
import io.sierra.client.Recorded
import io.sierra.client.TypedEvents
import io.sierra.protocol.version.ExpectedVersion
import io.sierra.spring.Reaction
import java.time.Instant
import java.util.concurrent.CompletableFuture
import java.util.function.Supplier

sealed interface SampleEvent {
    @EventName("SampleTaken")
    data class Taken(val patient: String, val isUrgent: Boolean, val at: Instant, val note: String? = null) : SampleEvent
}

/** Appends an event, and supplies whether its handler received an equal event. */
class Laboratory(private val events: TypedEvents<SampleEvent>) : Supplier<CompletableFuture<Boolean>> {
    private val taken = SampleEvent.Taken("客户", true, Instant.EPOCH)
    private val isEqual = CompletableFuture<Boolean>()

    @Reaction(name = "laboratory")
    fun on(stored: Recorded<SampleEvent>) {
        isEqual.complete(stored.event() == taken)
    }

    override fun get() = isEqual.also { events.append("sample-1", ExpectedVersion.empty(), taken) }
}

class Suspended {
    @Reaction(name = "suspended")
    suspend fun on(stored: Recorded<SampleEvent>) = println(stored)
}
