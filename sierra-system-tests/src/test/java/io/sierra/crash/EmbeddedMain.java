package io.sierra.crash;

import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A program with a store in it, which many threads use. It reads names of {@link Trouble} from its
 * input, gets into each and answers when it is over, and ends in an orderly way with its input.
 */
final class EmbeddedMain {
    /** Small segments, so that there are many. */
    static final StoreOptions OPTIONS =
            StoreOptions.defaults().withPartitioning(8, 2).withSegmentSizeBytes(2 << 20);

    private static final int THREADS = 32;
    private static final int INTERRUPTS = 300;
    private static final int MAX_FULL_MILLIS = 50;
    private static final int MAX_FREE_BYTES = 6_000;
    private static final int SMALL_STACK_BYTES = 512 << 10;
    private static final int CALLS_NEAR_END = 100;
    private static final int PATIENCE_SECONDS = 150;

    private static final Pattern LINKAGE_ERROR =
            Pattern.compile("BootstrapMethodError|NoClassDefFoundError");

    private final Path directory;
    private final EmbeddedLedger.Writer ledger;
    private final SplittableRandom random;
    private final List<EmbeddedClient> clients = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private volatile Opened opened;
    private volatile boolean stopping;

    /** Whether heap or stack have ever been full. */
    private volatile boolean wasExhausted;

    /** What takes all memory for a moment. */
    private @Nullable Object hog;

    /** What programs do to their store, mostly without knowing. */
    enum Trouble {
        INTERRUPTS {
            @Override
            void happenTo(EmbeddedMain program) {
                program.interrupt();
            }
        },
        CLOSE_AND_OPEN {
            @Override
            void happenTo(EmbeddedMain program) throws IOException {
                program.reopen();
            }
        },
        SECOND_CLASS_LOADER {
            @Override
            void happenTo(EmbeddedMain program) throws Exception {
                program.openInSecondClassLoader();
            }
        },
        COPY {
            @Override
            void happenTo(EmbeddedMain program) throws IOException {
                program.copy();
            }
        },
        FULL_HEAP {
            @Override
            void happenTo(EmbeddedMain program) {
                program.fillHeap();
            }
        },
        FULL_STACK {
            @Override
            void happenTo(EmbeddedMain program) throws InterruptedException {
                program.fillStack();
            }
        };

        abstract void happenTo(EmbeddedMain program) throws Exception;
    }

    /** The store from an open to its close. */
    static final class Opened {
        private final EventStore store;
        private volatile boolean mayFail;

        Opened(EventStore store) {
            this.store = store;
        }

        EventStore store() {
            return store;
        }

        /**
         * Whether it was closed, or its callers ran out of memory: requests may fail from then on.
         */
        boolean mayFail() {
            return mayFail;
        }
    }

    private EmbeddedMain(Path directory, EmbeddedLedger.Writer ledger, long seed)
            throws IOException {
        this.directory = directory;
        this.ledger = ledger;
        this.random = new SplittableRandom(seed);
        this.opened = new Opened(EventStore.open(directory, OPTIONS));
    }

    /**
     * Takes the store's directory, the ledger's file, a seed, and whether half of the threads are
     * virtual.
     */
    public static void main(String[] arguments) throws Exception {
        PrintStream answers = System.out;
        System.setOut(System.err); // for what is logged
        BufferedReader troubles =
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try (EmbeddedLedger.Writer ledger = new EmbeddedLedger.Writer(Path.of(arguments[1]))) {
            EmbeddedMain program = null;
            try {
                long seed = Long.parseLong(arguments[2]);
                program = new EmbeddedMain(Path.of(arguments[0]), ledger, seed);
                program.start(Boolean.parseBoolean(arguments[3]));
                answers.println("started");
                for (String name; (name = troubles.readLine()) != null; ) {
                    Trouble.valueOf(name).happenTo(program);
                    answers.println("over");
                }
                program.stop();
            } catch (Throwable e) {
                if (program == null || !program.isBeyondRepair(e)) {
                    ledger.violation(e);
                }
                Runtime.getRuntime().halt(1);
            }
        }
    }

    Opened opened() {
        return opened;
    }

    /**
     * Whether the failure is one that only another process is rid of. A class or lambda that the
     * JVM could not link for lack of heap or stack fails from then on (JVMS 5.4.3 and 5.5).
     */
    boolean isBeyondRepair(Throwable failure) {
        return wasExhausted && LINKAGE_ERROR.matcher(failure.toString()).find();
    }

    boolean isStopping() {
        return stopping;
    }

    private EmbeddedClient newClient() {
        return new EmbeddedClient(this, ledger, random.split());
    }

    private void start(boolean virtual) {
        for (int i = 0; i < THREADS; i++) {
            EmbeddedClient client = newClient();
            clients.add(client);
            Thread.Builder kind = virtual && i % 2 == 0 ? Thread.ofVirtual() : Thread.ofPlatform();
            threads.add(kind.name("client-" + i).start(client));
        }
    }

    private void stop() throws IOException, InterruptedException {
        stopping = true;
        for (Thread thread : threads) {
            if (!thread.join(Duration.ofSeconds(PATIENCE_SECONDS))) {
                Violation hangs = new Violation(thread.getName() + " gets no answer");
                for (Thread any : Thread.getAllStackTraces().keySet()) {
                    Violation place = new Violation(any.getName());
                    place.setStackTrace(any.getStackTrace());
                    hangs.addSuppressed(place);
                }
                hangs.setStackTrace(thread.getStackTrace());
                throw hangs;
            }
        }
        close();
    }

    private void close() throws IOException {
        boolean mayFail = opened.mayFail;
        opened.mayFail = true;
        try {
            opened.store.close();
        } catch (IOException | RuntimeException e) {
            if (!mayFail) {
                throw e;
            }
        }
    }

    private void reopen() throws IOException {
        close();
        opened = new Opened(EventStore.open(directory, OPTIONS));
    }

    private void interrupt() {
        for (int i = 0; i < INTERRUPTS; i++) {
            int victim = random.nextInt(threads.size());
            if (random.nextBoolean()) {
                threads.get(victim).interrupt();
            } else {
                clients.get(victim).cancel();
            }
            LockSupport.parkNanos(random.nextInt(1_000_000));
        }
    }

    private void openInSecondClassLoader() throws Exception {
        List<URL> classPath = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            classPath.add(Path.of(entry).toUri().toURL());
        }
        try (URLClassLoader loader =
                new URLClassLoader(
                        classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Class<?> options = loader.loadClass(StoreOptions.class.getName());
            loader.loadClass(EventStore.class.getName())
                    .getMethod("open", Path.class, options)
                    .invoke(null, directory, options.getMethod("defaults").invoke(null));
            throw new Violation("a second class loader can open the store");
        } catch (InvocationTargetException e) {
            if (!(e.getCause() instanceof IOException)) {
                throw e;
            }
        }
    }

    private void copy() throws IOException {
        Path copy = directory.resolveSibling("copy");
        Directories.delete(copy);
        for (Path file : Directories.list(directory)) {
            try {
                Files.copy(file, copy.resolve(directory.relativize(file)));
            } catch (NoSuchFileException _) {
                // The store has deleted it meanwhile.
            }
        }
    }

    /** The few bytes; nobody reads them. */
    @SuppressWarnings("unused")
    private byte @Nullable [] free;

    /** Takes all memory but a few bytes, and gives it back. */
    private void fillHeap() {
        opened.mayFail = true;
        wasExhausted = true;
        free = new byte[random.nextInt(MAX_FREE_BYTES)];
        for (int length = 100_000; length > 0; length /= 10) {
            try {
                while (true) {
                    @Nullable Object[] next = new Object[length];
                    next[0] = hog;
                    hog = next;
                }
            } catch (OutOfMemoryError _) {
                // Shorter ones may fit.
            }
        }
        free = null;
        LockSupport.parkNanos(random.nextInt(MAX_FULL_MILLIS) * 1_000_000L);
        hog = null;
    }

    private void fillStack() throws InterruptedException {
        opened.mayFail = true;
        wasExhausted = true;
        EmbeddedClient client = newClient();
        Thread thread = new Thread(null, () -> requestFromEnd(client), "deep", SMALL_STACK_BYTES);
        thread.start();
        thread.join();
    }

    /**
     * Descends to the end of the stack, and does some requests there on the way back.
     *
     * @return number of calls from the end
     */
    @SuppressWarnings("InfiniteRecursion") // until the stack ends
    private static int requestFromEnd(EmbeddedClient client) {
        int calls;
        try {
            calls = requestFromEnd(client) + 1;
        } catch (StackOverflowError _) {
            calls = 0;
        }
        if (calls < CALLS_NEAR_END && calls % 4 == 0) {
            client.request();
        }
        return calls;
    }
}
