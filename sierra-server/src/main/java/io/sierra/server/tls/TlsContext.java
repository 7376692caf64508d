package io.sierra.server.tls;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.sierra.storage.concurrent.Published;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificate for new connections. It is read again when its files change; existing connections
 * keep the old one. Files that are not valid change nothing.
 */
public final class TlsContext implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TlsContext.class);
    private static final Duration TIME_BETWEEN_LOOKS = Duration.ofSeconds(5);

    /** Protocol versions; 1.0 and 1.1 are broken. */
    private static final String[] PROTOCOLS = {"TLSv1.3", "TLSv1.2"};

    static {
        // Renegotiation would let a client keep the server busy with handshakes at next to no cost
        // of its own. The JDK reads this property at its first handshake.
        var _ =
                System.getProperties()
                        .putIfAbsent("jdk.tls.rejectClientInitiatedRenegotiation", "true");
    }

    private final TlsFiles files;
    @Published private volatile Loaded loaded;

    /** Contents of the files at the last look; {@link #isRead} tells if they were loaded. */
    private List<ByteBuffer> seen;

    private boolean isRead = true;
    private @Nullable ScheduledExecutorService looks;

    private TlsContext(TlsFiles files) throws TlsFileException {
        this.files = files;
        this.seen = files.contents();
        this.loaded = load(files);
    }

    private record Loaded(SslContext context, Instant end, boolean isCurrent) {}

    /**
     * Reads the files.
     *
     * @throws TlsFileException if one of them is not what it should be; the message says which
     */
    public static TlsContext of(TlsFiles files) throws TlsFileException {
        return new TlsContext(files);
    }

    public SslContext current() {
        return loaded.context;
    }

    /** Whether clients need a certificate too. */
    public boolean asksForCertificates() {
        return files.clientAuthorities() != null;
    }

    /** The end of the certificate's validity. */
    public Instant end() {
        return loaded.end;
    }

    /** Whether this is the certificate in the files; if not, theirs is not valid. */
    public boolean isCurrent() {
        return loaded.isCurrent;
    }

    /** Watches the files from now on, until this is closed. */
    public void followFiles() {
        followFiles(TIME_BETWEEN_LOOKS);
    }

    void followFiles(Duration timeBetweenLooks) {
        ScheduledExecutorService thread =
                Executors.newSingleThreadScheduledExecutor(
                        Thread.ofPlatform().daemon().name("sierra-tls").factory());
        var _ =
                thread.scheduleWithFixedDelay(
                        this::look,
                        timeBetweenLooks.toMillis(),
                        timeBetweenLooks.toMillis(),
                        TimeUnit.MILLISECONDS);
        looks = thread;
    }

    /** Loads changed files once they stay the same: key and certificate are replaced in turn. */
    private void look() {
        List<ByteBuffer> now = files.contents();
        if (!now.equals(seen)) {
            seen = now;
            isRead = false;
        } else if (!isRead) {
            isRead = true;
            try {
                loaded = load(files);
            } catch (TlsFileException | RuntimeException e) {
                loaded = new Loaded(loaded.context, loaded.end, /* isCurrent= */ false);
                LOG.warn(
                        "cannot reload the TLS files, keeping the previous certificate: {}",
                        e.getMessage());
            }
        }
    }

    private static Loaded load(TlsFiles files) throws TlsFileException {
        Identity identity = Identity.read(files);
        SslContextBuilder builder =
                SslContextBuilder.forServer(identity.key(), identity.chain())
                        .sslProvider(SslProvider.JDK)
                        .protocols(PROTOCOLS);
        if (files.clientAuthorities() != null) {
            builder.trustManager(
                            PemFile.read("tls.client_authorities", files.clientAuthorities())
                                    .certificates())
                    .clientAuth(ClientAuth.REQUIRE);
        }
        Instant end = identity.chain().getFirst().getNotAfter().toInstant();
        try {
            SslContext context = builder.build();
            tellOf(files, end);
            return new Loaded(context, end, /* isCurrent= */ true);
        } catch (SSLException e) {
            throw new TlsFileException(
                    "tls.certificate", files.certificate(), String.valueOf(e.getMessage()), e);
        }
    }

    private static void tellOf(TlsFiles files, Instant end) {
        if (end.isBefore(Instant.now())) {
            LOG.warn(
                    "clients will reject the certificate in {}: it expired at {}",
                    files.certificate(),
                    end);
        } else {
            LOG.info("loaded the TLS certificate of {}, valid until {}", files.certificate(), end);
        }
    }

    @Override
    public void close() {
        ScheduledExecutorService thread = looks;
        if (thread != null) {
            thread.shutdownNow();
        }
    }
}
