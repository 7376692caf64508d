package io.sierra.server.cli;

import java.security.Security;
import java.util.List;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * Shortens the JVM's DNS cache lifetime to one second, unless the operator has configured it. By
 * default, the JVM would keep using the old address of a host for up to 30 seconds.
 */
final class DnsCacheSettings {
    /** The JDK's own {@code java.security} has this value, so it is not an operator's choice. */
    private static final String JDK_NEGATIVE_TTL = "10";

    private DnsCacheSettings() {}

    /** Lowers each lifetime to one second, unless the operator has configured that lifetime. */
    static void shorten() {
        for (String key : List.of("ttl", "negative.ttl")) {
            String property = "networkaddress.cache." + key;
            Security.setProperty(
                    property,
                    lifetime(key, Security.getProperty(property), System.getProperties()));
        }
    }

    static String lifetime(String key, @Nullable String configured, Properties system) {
        return configured == null
                        || (key.equals("negative.ttl") && configured.equals(JDK_NEGATIVE_TTL))
                ? system.getProperty("sun.net.inetaddr." + key, "1")
                : configured;
    }
}
