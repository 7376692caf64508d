<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.sierra</groupId>
    <artifactId>sierra</artifactId>
    <version>0.12.0</version>
  </parent>
  <artifactId>sierra-protocol</artifactId>
  <name>SierraDB protocol types</name>
  <description>The ids, events, versions and replies that the server, the client and the storage engine share. Code that uses files or the network belongs in other modules.</description>

  <properties>
    <!-- Programs that use this module may be on Java 17. -->
    <maven.compiler.release>17</maven.compiler.release>
    <maven.compiler.testRelease>25</maven.compiler.testRelease>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.sierra</groupId>
      <artifactId>sierra-test-support</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-javadoc-plugin</artifactId>
        <configuration>
          <legacyMode>true</legacyMode> <!-- uses the class path, where all JDK modules are visible -->
          <sourceFileIncludes>
            <include>io/sierra/protocol/event/NewEvent.java</include>
            <include>io/sierra/protocol/id/EventId.java</include>
            <include>io/sierra/protocol/id/PartitionKey.java</include>
            <include>io/sierra/protocol/id/Partitioning.java</include>
            <include>io/sierra/protocol/id/StreamId.java</include>
            <include>io/sierra/protocol/reply/AppendResult.java</include>
            <include>io/sierra/protocol/reply/AppendedEvent.java</include>
            <include>io/sierra/protocol/reply/Failure.java</include>
            <include>io/sierra/protocol/version/CurrentVersion.java</include>
            <include>io/sierra/protocol/version/ExpectedVersion.java</include>
          </sourceFileIncludes>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
