package io.sierra.spring;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;
import org.springframework.boot.ssl.SslBundle;

/** How to connect to SierraDB. A bean of this type overrides the connection properties. */
public interface SierraConnectionDetails extends ConnectionDetails {
    /** Returns the node addresses, as {@code host:port}. */
    List<String> getNodes();

    /** Returns the user name, which is used only if there is a password. */
    default String getUsername() {
        return "default";
    }

    /** Returns the password, or null to skip authentication. */
    default @Nullable String getPassword() {
        return null;
    }

    /** Returns the certificates for TLS, or null for plain text. */
    default @Nullable SslBundle getSslBundle() {
        return null;
    }
}
