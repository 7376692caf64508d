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
  <artifactId>sierra-kafka-connect</artifactId>
  <name>SierraDB source connector for Kafka Connect</name>
  <description>A source connector that publishes the events of a store to a Kafka topic. The connector runs in a Kafka Connect worker, and reads the store as a client.</description>

  <properties>
    <!-- Connect workers may run on Java 17. -->
    <maven.compiler.release>17</maven.compiler.release>
    <maven.compiler.testRelease>25</maven.compiler.testRelease>
    <!-- The module is released as a plugin archive, not as a library. -->
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <!-- The oldest supported line of Kafka Connect. -->
    <connect-api.version>3.9.1</connect-api.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.sierra</groupId>
      <artifactId>sierra-client</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>connect-api</artifactId>
      <version>${connect-api.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.sierra</groupId>
      <artifactId>sierra-test-support</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifestEntries>
              <Implementation-Version>${project.version}</Implementation-Version>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-assembly-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <id>plugin</id>
            <phase>package</phase>
            <goals>
              <goal>single</goal>
            </goals>
            <configuration>
              <descriptors>
                <descriptor>src/assembly/plugin.xml</descriptor>
              </descriptors>
              <finalName>sierradb-kafka-connect-${project.version}</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- A quick build compiles no tests, so it does not need the server. -->
      <id>tests</id>
      <activation>
        <property>
          <name>!quick</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>io.sierra</groupId>
          <artifactId>sierra-server</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.sierra</groupId>
          <artifactId>sierra-server</artifactId>
          <version>${project.version}</version>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.sierra</groupId>
          <artifactId>sierra-server-common</artifactId>
          <type>test-jar</type>
        </dependency>
        <dependency>
          <groupId>io.sierra</groupId>
          <artifactId>sierra-storage</artifactId>
          <type>test-jar</type>
        </dependency>
        <dependency>
          <!-- For the read model of the simulated year. -->
          <groupId>com.h2database</groupId>
          <artifactId>h2</artifactId>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
