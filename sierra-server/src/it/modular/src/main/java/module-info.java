module com.example.modular {
    requires sierra.cluster;
    requires sierra.groups;
    requires sierra.server;
    requires sierra.server.common;
    requires sierra.tools;
}
