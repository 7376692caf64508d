package io.sierra.server.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;

/**
 * Sizes the reads from client sockets. A connection that pauses keeps the rest of its last read, so
 * reads are short while the {@link MemoryBudget} is nearly full.
 */
@SuppressWarnings("deprecation") // ExtendedHandle extends the deprecated Handle
final class BudgetedRecvAllocator extends AdaptiveRecvByteBufAllocator {
    private static final int SMALLEST_READ_BYTES = 256;
    static final int FIRST_READ_BYTES = 4096;
    private static final int LARGEST_READ_BYTES = 64 << 10;

    private final MemoryBudget memory;

    BudgetedRecvAllocator(MemoryBudget memory) {
        super(SMALLEST_READ_BYTES, FIRST_READ_BYTES, LARGEST_READ_BYTES);
        this.memory = memory;
    }

    @Override
    public ExtendedHandle newHandle() {
        return new BudgetedHandle((ExtendedHandle) super.newHandle());
    }

    private final class BudgetedHandle extends DelegatingHandle implements ExtendedHandle {
        private final ExtendedHandle adaptive;

        BudgetedHandle(ExtendedHandle adaptive) {
            super(adaptive);
            this.adaptive = adaptive;
        }

        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
            return allocator.ioBuffer(guess());
        }

        @Override
        public int guess() {
            int guess = adaptive.guess();
            return guess > FIRST_READ_BYTES && memory.isNearlyFull() ? FIRST_READ_BYTES : guess;
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier maybeMoreData) {
            return adaptive.continueReading(maybeMoreData);
        }
    }
}
