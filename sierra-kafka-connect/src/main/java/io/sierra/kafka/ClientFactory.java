package io.sierra.kafka;

import io.sierra.client.SierraClient;
import io.sierra.client.internal.connection.SslContextFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/** Creates clients from the connector's settings. */
final class ClientFactory {
    private ClientFactory() {}

    /** Returns a client that connects in the background, so that a task can start in an outage. */
    static SierraClient create(SourceConfig config, Duration timeout) {
        SierraClient.Builder builder =
                SierraClient.builder()
                        .nodes(config.getList(SourceConfig.ADDRESSES).toArray(String[]::new))
                        .name("kafka-connect")
                        .timeout(timeout)
                        .lazy();
        String user = config.getString(SourceConfig.USERNAME);
        String password = config.getPassword(SourceConfig.PASSWORD).value();
        if (!user.equals("default") || !password.isEmpty()) {
            builder.login(user, password);
        }
        if (config.getBoolean(SourceConfig.TLS_ENABLED)) {
            builder.tls(sslContext(config));
        }
        return builder.connect();
    }

    private static SSLContext sslContext(SourceConfig config) {
        KeyManager[] keys = keyManagers(config);
        String authorities = config.getString(SourceConfig.TLS_CA);
        try {
            return authorities.isEmpty()
                    ? SslContextFactory.create(keys)
                    : SslContextFactory.create(keys, Path.of(authorities));
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingException(SourceConfig.TLS_CA, String.valueOf(e.getMessage()));
        }
    }

    private static KeyManager[] keyManagers(SourceConfig config) {
        String file = config.getString(SourceConfig.TLS_KEYSTORE);
        if (file.isEmpty()) {
            return new KeyManager[0];
        }
        char[] password =
                config.getPassword(SourceConfig.TLS_KEYSTORE_PASSWORD).value().toCharArray();
        try {
            KeyManagerFactory factory =
                    KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            factory.init(KeyStore.getInstance(Path.of(file).toFile(), password), password);
            return factory.getKeyManagers();
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            throw new InvalidSettingException(
                    SourceConfig.TLS_KEYSTORE,
                    "expected a PKCS#12 file that %s opens: %s"
                            .formatted(SourceConfig.TLS_KEYSTORE_PASSWORD, e.getMessage()));
        }
    }
}
