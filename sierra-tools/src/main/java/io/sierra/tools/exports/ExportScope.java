package io.sierra.tools.exports;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.server.text.UuidParser;
import java.io.IOException;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The options of {@code export} that select streams. A stream must match all of them. */
final class ExportScope {
    @Option(
            names = "--stream",
            paramLabel = "ID",
            converter = StreamConverter.class,
            description = "Export only this stream and its snapshots. The stream must exist.")
    private @Nullable StreamId stream;

    @Option(
            names = "--partition-key",
            paramLabel = "UUID",
            converter = KeyConverter.class,
            description =
                    "Partition key of the stream, if the stream does not use its default key.")
    private @Nullable PartitionKey streamKey;

    @Option(
            names = "--prefix",
            paramLabel = "TEXT",
            converter = NonEmptyConverter.class,
            description = "Export only streams whose id starts with TEXT. There are no wildcards.")
    private String prefix = "";

    @Option(
            names = "--tag",
            paramLabel = "TAG",
            converter = TagConverter.class,
            description =
                    "Export only streams with this hash tag, such as one tenant's. The braces are"
                            + " optional.")
    private @Nullable Tag tag;

    @Option(
            names = "--partition",
            paramLabel = "ID|KEY",
            converter = PartitionConverter.class,
            description =
                    "Export only the partition with this id, or only the streams with this"
                            + " partition key.")
    private @Nullable Partition partition;

    /** A hash tag with its braces, and the key that the server derives from it. */
    record Tag(String text, PartitionKey key) {
        boolean isOf(String stream) {
            return stream.contains(text)
                    && !SystemStreamKind.isReserved(stream)
                    && key.equals(PartitionKeyRule.TAG.keyOf(StreamId.of(stream)));
        }
    }

    sealed interface Partition {
        record ById(int id) implements Partition {}

        record ByKey(PartitionKey key) implements Partition {}
    }

    /** Rejects the empty text, which usually comes from a shell variable that is not set. */
    static final class NonEmptyConverter implements ITypeConverter<String> {
        @Override
        public String convert(String value) {
            if (value.isEmpty()) {
                throw new TypeConversionException(
                        "the value is empty; give a value, or omit the option");
            }
            return value;
        }
    }

    static final class StreamConverter implements ITypeConverter<StreamId> {
        @Override
        public StreamId convert(String value) {
            String problem = StreamId.problemWith(value.getBytes(UTF_8));
            if (problem != null) {
                throw new TypeConversionException(problem);
            }
            return StreamId.of(value);
        }
    }

    static final class TagConverter implements ITypeConverter<Tag> {
        @Override
        public Tag convert(String value) {
            String text = value.startsWith("{") ? value : "{" + value + "}";
            if (!text.matches("\\{[^}]+}")) {
                throw new TypeConversionException(
                        "expected the text between the braces of a stream id, such as t1 or {t1}"
                                + " for invoice-{t1}-7, but got '%s'".formatted(value));
            }
            return new Tag(text, PartitionKeyRule.TAG.keyOf(new StreamConverter().convert(text)));
        }
    }

    /** Accepts a UUID or a tag, like the server's {@code PARTITION_KEY}. */
    static final class KeyConverter implements ITypeConverter<PartitionKey> {
        @Override
        public PartitionKey convert(String value) {
            UUID key = UuidParser.parse(value.getBytes(UTF_8));
            if (key == null && !value.startsWith("{")) {
                throw new TypeConversionException("expected a UUID, but got '" + value + "'");
            }
            return key == null ? new TagConverter().convert(value).key() : PartitionKey.of(key);
        }
    }

    static final class PartitionConverter implements ITypeConverter<Partition> {
        @Override
        public Partition convert(String value) {
            if (value.matches("\\d{1,5}")) {
                return new Partition.ById(Integer.parseInt(value));
            }
            UUID key = value.contains("{") ? null : UuidParser.parse(value.getBytes(UTF_8));
            if (key == null) {
                throw new TypeConversionException(
                        "expected a partition id, or a partition key without braces, but got '%s'; to export the streams with a hash tag, use --tag"
                                .formatted(value));
            }
            return new Partition.ByKey(PartitionKey.of(key));
        }
    }

    /** Returns why the options cannot be combined, or null. */
    @Nullable String conflict() {
        if (partition != null && (stream != null || tag != null)) {
            return (stream == null ? "--tag" : "--stream") + " cannot be combined with --partition";
        }
        if (streamKey != null && stream == null) {
            return "--partition-key requires --stream";
        }
        return stream == null || includesId(stream.toString())
                ? null
                : "the id after --stream does not match --prefix or --tag";
    }

    @Nullable StreamId stream() {
        return stream;
    }

    /** Returns the key that was given for {@link #stream}, or null for its default key. */
    @Nullable PartitionKey streamKey() {
        return streamKey;
    }

    String prefix() {
        return prefix;
    }

    @Nullable Tag tag() {
        return tag;
    }

    /** Returns the key that {@code --partition} selects, or null. */
    @Nullable PartitionKey partitionKey() {
        return partition instanceof Partition.ByKey(PartitionKey key) ? key : null;
    }

    /** Returns the options' values that users may have meant as patterns. */
    Stream<String> texts() {
        return Stream.of(
                prefix, stream == null ? "" : stream.toString(), tag == null ? "" : tag.text());
    }

    boolean isWholeStore() {
        return stream == null && prefix.isEmpty() && tag == null && partition == null;
    }

    /** Returns true if the scope has a system stream, at least in the selected partition. */
    boolean includesSystemStream(StreamId id) {
        return includesId(id.toString())
                && partitionKey() == null
                && (stream == null || stream.equals(id));
    }

    /** Returns the only partition that can have selected streams, if the options name one. */
    OptionalInt onlyPartition(int partitionCount, PartitionKeyRule rule) {
        if (partition instanceof Partition.ById(int id)) {
            return OptionalInt.of(id);
        }
        PartitionKey key = tag != null && rule == PartitionKeyRule.TAG ? tag.key() : partitionKey();
        return key == null ? OptionalInt.empty() : OptionalInt.of(partitionOf(key, partitionCount));
    }

    private static int partitionOf(PartitionKey key, int partitionCount) {
        return new Partitioning(partitionCount, /* bucketCount= */ 1).partitionOf(key);
    }

    /** Checks an event that a scan of the selected stream or partitions has returned. */
    boolean includesScanned(RespValue.Dictionary event) throws IOException {
        PartitionKey key = partitionKey();
        return includesId(event.text("stream_id"))
                && (key == null || key.toString().equals(event.text("partition_key")));
    }

    /** Checks any stream of the store. */
    boolean includes(String id, PartitionKey key, int partitionCount, PartitionKeyRule rule) {
        if (stream != null) {
            return stream.toString().equals(id)
                    && key.equals(streamKey == null ? rule.keyOf(stream) : streamKey);
        }
        return includesId(id)
                && switch (partition) {
                    case null -> true;
                    case Partition.ById(int number) -> number == partitionOf(key, partitionCount);
                    case Partition.ByKey(PartitionKey selected) -> selected.equals(key);
                };
    }

    private boolean includesId(String id) {
        return id.startsWith(prefix) && (tag == null || tag.isOf(id));
    }
}
