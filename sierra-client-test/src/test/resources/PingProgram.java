import io.sierra.client.SierraClient;

/** Connects to a node and prints the reply to PING. */
public class PingProgram {
    public static void main(String[] nodes) {
        try (SierraClient client = SierraClient.builder().nodes(nodes).connect()) {
            System.out.println(client.command("PING").join());
        }
    }
}
