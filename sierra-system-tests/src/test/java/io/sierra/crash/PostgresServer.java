package io.sierra.crash;

import io.sierra.testing.TestPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** A temporary PostgreSQL server on a free port. */
final class PostgresServer implements AutoCloseable {
    private final String script;
    private final String folder;
    private final InetSocketAddress address;
    private final String url;

    PostgresServer(Path home) throws IOException, InterruptedException {
        address = new InetSocketAddress(InetAddress.getLoopbackAddress(), TestPorts.forNodes(1));
        script = home.resolve("dev/test-postgres").toString();
        folder = Files.createTempDirectory("sierra-postgres").toString();
        url = ShellCommandRunner.run(script, "start", folder, Integer.toString(address.getPort()));
    }

    InetSocketAddress address() {
        return address;
    }

    String url() {
        return url;
    }

    /** Returns the first column of each row. */
    List<String> query(String sql) throws IOException {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            List<String> rows = new ArrayList<>();
            if (statement.execute(sql)) {
                ResultSet results = statement.getResultSet();
                while (results.next()) {
                    rows.add(results.getString(1));
                }
            }
            return rows;
        } catch (SQLException e) {
            throw new IOException(sql + ": " + e.getMessage(), e);
        }
    }

    /** Stops the server without a checkpoint, and restarts it. */
    void crash() throws IOException, InterruptedException {
        ShellCommandRunner.run(script, "crash", folder);
    }

    @Override
    public void close() {
        try {
            ShellCommandRunner.run(script, "stop", folder);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
