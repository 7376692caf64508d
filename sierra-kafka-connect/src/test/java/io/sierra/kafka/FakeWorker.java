package io.sierra.kafka;

import io.sierra.server.testing.RealServer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.jspecify.annotations.Nullable;

/** Runs one task at a time, and keeps its offsets in memory. */
final class FakeWorker implements SourceTaskContext, OffsetStorageReader, AutoCloseable {
    final Map<String, String> settings = new HashMap<>();
    final Map<Map<String, ?>, Map<String, Object>> offsets = new HashMap<>();
    SierraSourceTask task = new SierraSourceTask();

    FakeWorker(RealServer server) {
        settings.put("name", "größe 客户");
        settings.put("topic", "events");
        settings.put("value.converter", "ByteArrayConverter");
        settings.put("exactly.once.support", "required");
        settings.put("sierra.addresses", "127.0.0.1:" + server.address().getPort());
    }

    void restart() {
        task.stop();
        task = new SierraSourceTask();
        task.initialize(this);
        task.start(settings);
    }

    /** Polls until the task has returned at least this many records. */
    List<SourceRecord> take(int count) throws InterruptedException {
        List<SourceRecord> records = new ArrayList<>();
        while (records.size() < count) {
            records.addAll(task.poll());
        }
        return records;
    }

    void commit(SourceRecord record) {
        offsets.put(record.sourcePartition(), new HashMap<>(record.sourceOffset()));
        task.commitRecord(record, null);
    }

    @Override
    public Map<String, String> configs() {
        return settings;
    }

    @Override
    public OffsetStorageReader offsetStorageReader() {
        return this;
    }

    @Override
    public <T> @Nullable Map<String, Object> offset(Map<String, T> partition) {
        return offsets.get(partition);
    }

    @Override
    public <T> Map<Map<String, T>, Map<String, Object>> offsets(
            Collection<Map<String, T>> partitions) {
        Map<Map<String, T>, Map<String, Object>> found = new HashMap<>();
        for (Map<String, T> partition : partitions) {
            Map<String, Object> offset = offset(partition);
            if (offset != null) {
                found.put(partition, offset);
            }
        }
        return found;
    }

    @Override
    public void close() {
        task.stop();
    }
}
