package io.sierra.spring;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;
import org.springframework.boot.ssl.SslBundle;

/** Addresses, login and TLS. A bean of this type replaces those properties. */
public interface SierraConnectionDetails extends ConnectionDetails {
    /** Addresses as {@code host:port}. */
    List<String> getNodes();

    /** The user, if there is a password. */
    default String getUsername() {
        return "default";
    }

    /** The password; null: no login. */
    default @Nullable String getPassword() {
        return null;
    }

    /** Certificates for TLS; null: plain text. */
    default @Nullable SslBundle getSslBundle() {
        return null;
    }
}
