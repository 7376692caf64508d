package io.sierra.releases;

import io.sierra.client.EventTypes;
import io.sierra.client.ParkedEvents;
import io.sierra.client.Processor;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.h2.jdbcx.JdbcDataSource;

/**
 * An application with three processors of orders, whose checkpoints are in SQL tables, in a
 * directory and in a stream. The class is also compiled against the client of each release.
 */
final class ProcessorProgram implements AutoCloseable {
    /** The stream that the SQL projection parks when it runs with the client of a release. */
    static final String PARKED_STREAM = "order-3";

    private static final String SQL_DUMP = "h2.sql";

    private final Path directory;
    private final SierraClient client;
    private final JdbcDataSource database = new JdbcDataSource();

    /** Keeps the in-memory database alive. */
    private final Connection connection;

    private final List<Subscription> processors = new ArrayList<>();
    private final List<String> handledWithFiles = new CopyOnWriteArrayList<>();
    private final List<String> handledWithStream = new CopyOnWriteArrayList<>();

    private ProcessorProgram(String address, Path directory) throws SQLException {
        this.directory = directory;
        this.client = SierraClient.builder().nodes(address).connect();
        database.setURL("jdbc:h2:mem:" + UUID.randomUUID());
        this.connection = database.getConnection();
    }

    /** Handles all orders. The arguments are the address, the directory and the event count. */
    static void main(String[] arguments) throws Exception {
        int count = Integer.parseInt(arguments[2]);
        try (ProcessorProgram program = new ProcessorProgram(arguments[0], Path.of(arguments[1]))) {
            program.execute("CREATE TABLE handled (event VARCHAR(100))");
            program.start(PARKED_STREAM);
            Await.until("the processors have handled all orders", () -> program.hasHandled(count));
            program.stop();
            program.execute("SCRIPT NOPASSWORDS TO '" + program.directory.resolve(SQL_DUMP) + "'");
        }
    }

    /** Continues from the checkpoints that {@link #main} has left. */
    static ProcessorProgram resume(String address, Path directory) throws SQLException {
        ProcessorProgram program = new ProcessorProgram(address, directory);
        program.execute("RUNSCRIPT FROM '" + directory.resolve(SQL_DUMP) + "'");
        program.start(/* failingStream= */ "");
        return program;
    }

    /** Returns the rows of the read model, including those of the earlier run. */
    List<String> handledWithSql() throws SQLException {
        List<String> events = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT event FROM handled")) {
            while (rows.next()) {
                events.add(rows.getString(1));
            }
        }
        return events;
    }

    List<String> handledWithFiles() {
        return handledWithFiles;
    }

    List<String> handledWithStream() {
        return handledWithStream;
    }

    ParkedEvents parked() {
        return processor("sql").parked(database);
    }

    @Override
    public void close() throws SQLException {
        stop();
        client.close();
        connection.close();
    }

    private void start(String failingStream) {
        processors.add(
                withTables(processor("sql"))
                        .retry(1, Duration.ofMillis(10))
                        .intoSql(database, (sql, events) -> insert(sql, events, failingStream)));
        processors.add(
                processor("files")
                        .forEach(
                                directory.resolve("checkpoints"),
                                event -> handledWithFiles.add(nameOf(event))));
        processors.add(processor("stream").forEach(event -> handledWithStream.add(nameOf(event))));
    }

    /** Names the table by reflection, because clients before 0.11.0 lack the method. */
    @SuppressWarnings("unchecked")
    private static Processor<RawEvent> withTables(Processor<RawEvent> projection) {
        try {
            return (Processor<RawEvent>)
                    Processor.class
                            .getMethod("tables", String.class, String[].class)
                            .invoke(projection, "handled", new String[0]);
        } catch (NoSuchMethodException e) {
            return projection;
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("cannot call Processor.tables", e);
        }
    }

    private void stop() {
        processors.forEach(Subscription::close);
        processors.clear();
    }

    private boolean hasHandled(int count) throws SQLException {
        long parkedCount =
                handledWithFiles.stream().filter(name -> name.startsWith(PARKED_STREAM)).count();
        return handledWithFiles.size() == count
                && handledWithStream.size() == count
                && handledWithSql().size() == count - parkedCount
                && !parked().list().isEmpty();
    }

    private Processor<RawEvent> processor(String name) {
        return client.store(EventTypes.raw()).processor(name, 1).streamsWithPrefix("order-");
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static void insert(
            Connection transaction, List<Recorded<RawEvent>> events, String failingStream)
            throws SQLException {
        try (PreparedStatement insert =
                transaction.prepareStatement("INSERT INTO handled VALUES (?)")) {
            for (Recorded<RawEvent> event : events) {
                if (event.stream().equals(failingStream)) {
                    throw new IllegalStateException("cannot handle " + failingStream);
                }
                insert.setString(1, nameOf(event));
                insert.executeUpdate();
            }
        }
    }

    private static String nameOf(Recorded<RawEvent> event) {
        return event.stream() + "@" + event.version();
    }
}
