package io.sierra.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.internal.connection.NodeAddress;
import io.sierra.kafka.SourceFilter.TildeStreams;
import io.sierra.protocol.consumer.StreamPrefixes;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.jspecify.annotations.Nullable;

/** The connector's settings. */
final class SourceConfig extends AbstractConfig {
    static final String TOPIC = "topic";
    static final String DELETIONS_TOPIC = "deletions.topic";
    static final String MAX_RECORD_BYTES = "max.record.bytes";
    static final String ADDRESSES = "sierra.addresses";
    static final String USERNAME = "sierra.username";
    static final String PASSWORD = "sierra.password";
    static final String STREAM_PREFIXES = "sierra.stream.prefixes";
    static final String EVENT_NAMES = "sierra.event.names";
    static final String EXCLUDED_EVENT_NAMES = "sierra.excluded.event.names";
    static final String INCLUDE_TILDE_STREAMS = "sierra.include.tilde.streams";
    static final String FILTER_VERSION = "sierra.filter.version";
    static final String FAIL_ON_EXPIRED_EVENTS = "sierra.fail.on.expired.events";
    static final String ALLOW_EXPIRED_UNTIL = "sierra.allow.expired.until";
    static final String TLS_ENABLED = "sierra.tls.enabled";
    static final String TLS_CA = "sierra.tls.ca.location";
    static final String TLS_KEYSTORE = "sierra.tls.keystore.location";
    static final String TLS_KEYSTORE_PASSWORD = "sierra.tls.keystore.password";

    // Settings that Kafka Connect defines.
    static final String MAX_REQUEST_SIZE = "producer.override.max.request.size";
    private static final String NAME = "name";
    private static final String TRANSACTION_BOUNDARY = "transaction.boundary";
    private static final String ERRORS_TOLERANCE = "errors.tolerance";

    private static final int DEFAULT_MAX_REQUEST_SIZE = 1 << 20;
    private static final int MAX_NAME_BYTES = 240;
    private static final Pattern TOPIC_NAME = Pattern.compile("(?!\\.{1,2}$)[\\w.-]{1,249}");

    /** Parses the settings, and throws a {@link ConfigException} for the first invalid setting. */
    SourceConfig(Map<String, String> settings) {
        super(definition(), settings, /* doLog= */ false);
        for (String name : settings.keySet()) {
            require(
                    !name.startsWith("sierra.") || values().containsKey(name),
                    name,
                    "unknown setting; the connector has " + definition().names());
            require(
                    !values().containsKey("sierra." + name),
                    name,
                    "did you mean sierra." + name + "?");
        }
        require(
                !connectSetting(ERRORS_TOLERANCE).equalsIgnoreCase("all"),
                ERRORS_TOLERANCE,
                "must be 'none', because 'all' makes Kafka Connect skip the events that it cannot"
                        + " publish");
        require(
                !connectSetting(TRANSACTION_BOUNDARY).equalsIgnoreCase("interval"),
                TRANSACTION_BOUNDARY,
                "must be 'poll', because Kafka Connect keeps all uncommitted records in memory");
        require(
                connectSetting(NAME).getBytes(UTF_8).length <= MAX_NAME_BYTES,
                NAME,
                "must have at most " + MAX_NAME_BYTES + " bytes");
        require(
                !getString(TOPIC).equals(getString(DELETIONS_TOPIC)),
                DELETIONS_TOPIC,
                "must differ from " + TOPIC);
        require(
                getList(STREAM_PREFIXES).size() <= StreamPrefixes.MAX_COUNT,
                STREAM_PREFIXES,
                "must have at most " + StreamPrefixes.MAX_COUNT + " prefixes");
        require(
                getList(EVENT_NAMES).isEmpty()
                        || !getList(EXCLUDED_EVENT_NAMES).containsAll(getList(EVENT_NAMES)),
                EXCLUDED_EVENT_NAMES,
                "must not exclude all of " + EVENT_NAMES);
        for (String file : List.of(TLS_CA, TLS_KEYSTORE)) {
            require(
                    getBoolean(TLS_ENABLED) || getString(file).isEmpty(),
                    TLS_ENABLED,
                    "must be true, because " + file + " is set");
        }
    }

    static ConfigDef definition() {
        ConfigDef.Validator notNull = new ConfigDef.NonNullValidator();
        return new ConfigDef()
                .define(
                        ADDRESSES,
                        ConfigDef.Type.LIST,
                        ConfigDef.NO_DEFAULT_VALUE,
                        SourceConfig::checkAddresses,
                        Importance.HIGH,
                        "The nodes of the store, as host:port.")
                .define(
                        TOPIC,
                        ConfigDef.Type.STRING,
                        ConfigDef.NO_DEFAULT_VALUE,
                        SourceConfig::checkTopic,
                        Importance.HIGH,
                        "The topic for events.")
                .define(
                        DELETIONS_TOPIC,
                        ConfigDef.Type.STRING,
                        "",
                        SourceConfig::checkOptionalTopic,
                        Importance.MEDIUM,
                        "The topic for erasures and trims. By default, they are not published.")
                .define(
                        STREAM_PREFIXES,
                        ConfigDef.Type.LIST,
                        "",
                        SourceConfig::checkList,
                        Importance.MEDIUM,
                        "Publishes only streams whose id starts with one of these prefixes.")
                .define(
                        EVENT_NAMES,
                        ConfigDef.Type.LIST,
                        "",
                        SourceConfig::checkList,
                        Importance.MEDIUM,
                        "Publishes only events with one of these names. Receipts are published only"
                                + " if the list has RequestCompleted.")
                .define(
                        EXCLUDED_EVENT_NAMES,
                        ConfigDef.Type.LIST,
                        "",
                        SourceConfig::checkList,
                        Importance.MEDIUM,
                        "Skips events with one of these names.")
                .define(
                        INCLUDE_TILDE_STREAMS,
                        ConfigDef.Type.BOOLEAN,
                        /* defaultValue= */ null,
                        Importance.LOW,
                        "Whether to publish the events in streams whose id ends with ~, except"
                                + " those named Snapshot. If unset, such an event fails the task.")
                .define(
                        FILTER_VERSION,
                        ConfigDef.Type.INT,
                        0,
                        ConfigDef.Range.atLeast(0),
                        Importance.LOW,
                        "Raise this number to continue from the offsets with a wider filter.")
                .define(
                        FAIL_ON_EXPIRED_EVENTS,
                        ConfigDef.Type.BOOLEAN,
                        true,
                        notNull,
                        Importance.MEDIUM,
                        "Fails the task if events of the selected streams expire before they are"
                                + " read. Set it to false to log and accept all gaps.")
                .define(
                        ALLOW_EXPIRED_UNTIL,
                        ConfigDef.Type.STRING,
                        "",
                        SourceConfig::checkOptionalTime,
                        Importance.MEDIUM,
                        "Accepts the gaps up to this time, which the task's error names.")
                .define(
                        USERNAME,
                        ConfigDef.Type.STRING,
                        "default",
                        notNull,
                        Importance.MEDIUM,
                        "The user that reads the events.")
                .define(
                        PASSWORD,
                        ConfigDef.Type.PASSWORD,
                        "",
                        notNull,
                        Importance.MEDIUM,
                        "The user's password.")
                .define(
                        TLS_ENABLED,
                        ConfigDef.Type.BOOLEAN,
                        false,
                        notNull,
                        Importance.MEDIUM,
                        "Connects with TLS.")
                .define(
                        TLS_CA,
                        ConfigDef.Type.STRING,
                        "",
                        notNull,
                        Importance.LOW,
                        "A PEM file of trusted CAs. The default is the JVM's trust store.")
                .define(
                        TLS_KEYSTORE,
                        ConfigDef.Type.STRING,
                        "",
                        notNull,
                        Importance.LOW,
                        "A PKCS#12 file with a client certificate and its key.")
                .define(
                        TLS_KEYSTORE_PASSWORD,
                        ConfigDef.Type.PASSWORD,
                        "",
                        notNull,
                        Importance.LOW,
                        "The password of the PKCS#12 file.")
                .define(
                        MAX_RECORD_BYTES,
                        ConfigDef.Type.INT,
                        0,
                        ConfigDef.Range.atLeast(0),
                        Importance.LOW,
                        "The task fails before a larger record. 0 means "
                                + MAX_REQUEST_SIZE
                                + ", or else 1 MiB.");
    }

    SourceFilter filter() {
        return new SourceFilter(
                new StreamPrefixes(getList(STREAM_PREFIXES)),
                getList(EVENT_NAMES),
                getList(EXCLUDED_EVENT_NAMES),
                tildeStreams(),
                publishesDeletions(),
                publishesReceipts(),
                getInt(FILTER_VERSION));
    }

    private TildeStreams tildeStreams() {
        Boolean isIncluded = getBoolean(INCLUDE_TILDE_STREAMS);
        if (isIncluded == null) {
            return TildeStreams.UNSET;
        }
        return isIncluded ? TildeStreams.PUBLISHED : TildeStreams.SKIPPED;
    }

    private boolean publishesReceipts() {
        return getList(EVENT_NAMES).contains(Receipts.EVENT_NAME)
                && !getList(EXCLUDED_EVENT_NAMES).contains(Receipts.EVENT_NAME);
    }

    String name() {
        return connectSetting(NAME);
    }

    /** Returns the name under which the store reports the connector's lag. */
    String consumerName() {
        return "kafka-connect-" + name();
    }

    /** Returns the time up to which gaps are accepted, or null. */
    @Nullable Instant allowedUntil() {
        String time = getString(ALLOW_EXPIRED_UNTIL);
        return time.isEmpty() ? null : Instant.parse(time);
    }

    /** Returns true if tombstones are published, or go to the {@link TildeTrimCheck}. */
    boolean needsTombstones() {
        return publishesDeletions() || tildeStreams() == TildeStreams.PUBLISHED;
    }

    private boolean publishesDeletions() {
        return !getString(DELETIONS_TOPIC).isEmpty();
    }

    /** Returns the size limit of records. A task cannot see the worker's producer settings. */
    int maxRecordBytes() {
        if (getInt(MAX_RECORD_BYTES) > 0) {
            return getInt(MAX_RECORD_BYTES);
        }
        String override = connectSetting(MAX_REQUEST_SIZE);
        return override.isEmpty() ? DEFAULT_MAX_REQUEST_SIZE : Integer.parseInt(override);
    }

    /** Returns a setting that Connect defines, or the empty string. */
    String connectSetting(String name) {
        return Objects.toString(originals().get(name), "").trim();
    }

    private static void checkAddresses(String name, @Nullable Object value) {
        require(
                value instanceof List<?> addresses
                        && !addresses.isEmpty()
                        && addresses.stream()
                                .map(String::valueOf)
                                .allMatch(SourceConfig::isAddress),
                name,
                "expected a list of host:port, such as db1:9090,db2:9090");
    }

    private static boolean isAddress(String text) {
        try {
            String host = NodeAddress.parse(text).host();
            return !host.contains("/") && !host.contains("@");
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    private static void checkTopic(String name, @Nullable Object value) {
        require(
                value instanceof String topic && TOPIC_NAME.matcher(topic).matches(),
                name,
                "expected a topic name of 1 to 249 ASCII letters, digits, '.', '_' or '-'");
    }

    private static void checkOptionalTopic(String name, @Nullable Object value) {
        if (!Objects.equals(value, "")) {
            checkTopic(name, value);
        }
    }

    private static void checkOptionalTime(String name, @Nullable Object value) {
        require(
                value instanceof String time && (time.isEmpty() || isTime(time)),
                name,
                "expected a time such as 2027-01-09T18:29:56.123Z");
    }

    private static boolean isTime(String text) {
        try {
            return Instant.parse(text).toEpochMilli() >= 0;
        } catch (DateTimeParseException | ArithmeticException e) {
            return false;
        }
    }

    private static void checkList(String name, @Nullable Object value) {
        require(
                value instanceof List<?> list && !list.contains(""),
                name,
                "expected a comma-separated list without empty elements");
    }

    private static void require(boolean condition, String setting, String problem) {
        if (!condition) {
            throw new InvalidSettingException(setting, problem);
        }
    }
}
