module com.example.modular {
    requires sierra.cluster;
    requires sierra.consumers;
    requires sierra.server;
    requires sierra.server.common;
    requires sierra.tools;
}
