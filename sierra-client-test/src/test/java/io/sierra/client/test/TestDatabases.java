package io.sierra.client.test;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.mysql.cj.jdbc.MysqlDataSource;
import io.sierra.client.test.runtime.Scheduler;
import io.sierra.client.test.runtime.SimulatedDatabase;
import io.sierra.testing.ScaledTest;
import io.sierra.testing.TestPorts;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.mariadb.jdbc.MariaDbDataSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Databases for tests of projections: H2 in memory, and servers where they are installed. */
public final class TestDatabases {
    private static final int NOT_INSTALLED = 3;

    /** The JDBC URLs of the started servers, by script; empty if the server is not installed. */
    private static final Map<String, String> SERVERS = new HashMap<>();

    private TestDatabases() {}

    /** Returns the kinds of database for a {@link ScaledTest}: the servers only at full scale. */
    public static Stream<String> kinds() {
        return TestScale.isFull() ? servers() : Stream.of("H2");
    }

    /** Returns H2 and the servers, for a system test. */
    public static Stream<String> allKinds() {
        return Stream.concat(Stream.of("H2"), servers());
    }

    /** Returns the kinds of database server, or only the one in {@code -Dsierra.database}. */
    public static Stream<String> servers() {
        String chosen = System.getProperty("sierra.database");
        return chosen == null ? Stream.of("PostgreSQL", "MariaDB") : Stream.of(chosen);
    }

    /** Like {@link #kinds}, but for a slow test: one kind, unless the run is exhaustive. */
    public static Stream<String> sampledKinds() {
        return TestScale.sampled(kinds().limit(1), kinds());
    }

    /** Opens an empty database, or skips the test if the server is not installed. */
    public static DataSource open(String kind) throws IOException, SQLException {
        return switch (kind) {
            case "H2" -> openH2();
            case "PostgreSQL" -> {
                PGSimpleDataSource database = new PGSimpleDataSource();
                database.setURL(server("test-postgres"));
                run(database, "DROP SCHEMA public CASCADE; CREATE SCHEMA public");
                yield database;
            }
            case "MariaDB" -> {
                DataSource database = new MariaDbDataSource(server("test-mariadb"));
                run(database, "CREATE OR REPLACE DATABASE test");
                yield database;
            }
            case "MySQL" -> {
                MysqlDataSource database = new MysqlDataSource();
                database.setUrl(server("test-mysql"));
                run(database, "DROP DATABASE test"); // the next connection creates it
                yield database;
            }
            case "PgBouncer" -> {
                int port = ((PGSimpleDataSource) open("PostgreSQL")).getPortNumbers()[0];
                PGSimpleDataSource database = new PGSimpleDataSource();
                database.setURL(server("test-pgbouncer", Integer.toString(port)));
                yield database;
            }
            default -> throw new IllegalArgumentException(kind);
        };
    }

    static DataSource openH2() throws SQLException {
        if (Scheduler.isActive()) {
            return new SimulatedDatabase(Duration.ZERO).source();
        }
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:test;DB_CLOSE_DELAY=-1");
        run(database, "DROP ALL OBJECTS");
        return database;
    }

    private static synchronized String server(String script, String... more) throws IOException {
        String url = SERVERS.get(script);
        if (url == null) {
            url = start(script, more);
            SERVERS.put(script, url);
        }
        assumeTrue(!url.isEmpty(), "bin/" + script + " finds no database server");
        return url;
    }

    private static String start(String script, String... more) throws IOException {
        String folder = Files.createTempDirectory("sierra-" + script).toString();
        int port = TestPorts.forNodes(1);
        Stream<String> arguments = Stream.of("start", folder, Integer.toString(port));
        Process process =
                run(script, Stream.concat(arguments, Stream.of(more)).toArray(String[]::new));
        String url = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
        int code = process.onExit().join().exitValue();
        if (code != 0 && code != NOT_INSTALLED) {
            throw new IOException(script + " fails: " + code);
        }
        if (code == 0) {
            Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(script, folder)));
        }
        return url;
    }

    private static void stop(String script, String folder) {
        try {
            run(script, "stop", folder).onExit().join();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Process run(String script, String... arguments) throws IOException {
        Stream<String> program = Stream.of(Path.of("..", "dev", script).toString());
        return new ProcessBuilder(Stream.concat(program, Stream.of(arguments)).toList())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** Returns the name of a table for a projection that writes no rows, and creates the table. */
    public static String emptyTable(DataSource database) {
        try {
            run(database, "CREATE TABLE IF NOT EXISTS no_rows (id INT)");
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
        return "no_rows";
    }

    public static void run(DataSource database, String sql) throws SQLException {
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
