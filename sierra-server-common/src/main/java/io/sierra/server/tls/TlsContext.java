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
 * The server's TLS context for new connections, reloaded when its files change. Existing
 * connections keep their certificate, and invalid files leave the context unchanged.
 */
public final class TlsContext implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TlsContext.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);

    /** The enabled protocol versions; TLS 1.0 and 1.1 are insecure. */
    private static final String[] PROTOCOLS = {"TLSv1.3", "TLSv1.2"};

    static {
        // Renegotiation would let a client keep the server busy with handshakes at almost no cost.
        // The JDK reads this property at its first handshake.
        var _ =
                System.getProperties()
                        .putIfAbsent("jdk.tls.rejectClientInitiatedRenegotiation", "true");
    }

    private final TlsFiles files;
    @Published private volatile LoadedCertificate loaded;

    private List<ByteBuffer> lastContents;

    private boolean isLoadAttempted = true;
    private @Nullable ScheduledExecutorService poller;

    private TlsContext(TlsFiles files) throws TlsFileException {
        this.files = files;
        this.lastContents = files.contents();
        this.loaded = load(files);
    }

    private record LoadedCertificate(SslContext context, Instant end, boolean isCurrent) {}

    /** Loads the certificate and key. Throws, naming the file, if a file is invalid. */
    public static TlsContext of(TlsFiles files) throws TlsFileException {
        return new TlsContext(files);
    }

    public SslContext current() {
        return loaded.context;
    }

    /** Returns true if clients must present a certificate. */
    public boolean requiresClientCertificates() {
        return files.clientAuthorities() != null;
    }

    public Instant certificateExpiry() {
        return loaded.end;
    }

    /** Returns false if the files changed but are invalid, so an older certificate is in use. */
    public boolean isUpToDate() {
        return loaded.isCurrent;
    }

    /** Starts polling the files for changes, until {@link #close}. */
    public void watchFiles() {
        watchFiles(POLL_INTERVAL);
    }

    void watchFiles(Duration pollInterval) {
        ScheduledExecutorService thread =
                Executors.newSingleThreadScheduledExecutor(
                        Thread.ofPlatform().daemon().name("sierra-tls").factory());
        var _ =
                thread.scheduleWithFixedDelay(
                        this::pollFiles,
                        pollInterval.toMillis(),
                        pollInterval.toMillis(),
                        TimeUnit.MILLISECONDS);
        poller = thread;
    }

    /** Reloads the files once they are stable, because key and certificate change separately. */
    private void pollFiles() {
        List<ByteBuffer> now = files.contents();
        if (!now.equals(lastContents)) {
            lastContents = now;
            isLoadAttempted = false;
        } else if (!isLoadAttempted) {
            isLoadAttempted = true;
            try {
                loaded = load(files);
            } catch (TlsFileException | RuntimeException e) {
                loaded = new LoadedCertificate(loaded.context, loaded.end, /* isCurrent= */ false);
                LOG.warn(
                        "cannot reload the TLS files, keeping the previous certificate: {}",
                        e.getMessage());
            }
        }
    }

    private static LoadedCertificate load(TlsFiles files) throws TlsFileException {
        TlsIdentity identity = TlsIdentity.read(files);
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
            logExpiry(files, end);
            return new LoadedCertificate(context, end, /* isCurrent= */ true);
        } catch (SSLException e) {
            throw new TlsFileException(
                    "tls.certificate", files.certificate(), String.valueOf(e.getMessage()), e);
        }
    }

    private static void logExpiry(TlsFiles files, Instant end) {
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
        ScheduledExecutorService thread = poller;
        if (thread != null) {
            thread.shutdownNow();
        }
    }
}
