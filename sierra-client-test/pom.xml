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
  <artifactId>sierra-client-test</artifactId>
  <name>SierraDB client, for tests</name>
  <description>Test support for applications: scenarios for deciders, and an in-memory store.</description>

  <!--
    Also holds most tests of sierra-client. They need a server or the in-memory store, and both depend on
    sierra-client, so that module cannot use them.
  -->

  <properties>
    <tests.forks>2</tests.forks>
    <!-- Programs that use this module may be on Java 17. -->
    <maven.compiler.release>17</maven.compiler.release>
    <maven.compiler.testRelease>25</maven.compiler.testRelease>
    <!-- In all tiers: in a busy test JVM, a hash at the production cost can outlast the client's timeout. -->
    <tests.passwordIterations>1000</tests.passwordIterations>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.sierra</groupId>
      <artifactId>sierra-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.sierra</groupId>
      <artifactId>sierra-test-support</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>build-helper-maven-plugin</artifactId>
        <executions>
          <execution>
            <!-- The example has a project of its own, and is compiled and tested here. -->
            <id>example</id>
            <goals>
              <goal>add-test-source</goal>
            </goals>
            <configuration>
              <sources>
                <source>../examples/orders/src/main/java</source>
                <source>../examples/orders/src/test/java</source>
              </sources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <!-- Databases and their faults, for the tests of the starter. -->
            <id>fixtures</id>
            <goals>
              <goal>test-jar</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- A quick build makes no tests, and would look for their servers in vain. -->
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
          <groupId>tools.jackson.core</groupId>
          <artifactId>jackson-databind</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>com.fasterxml.jackson.datatype</groupId>
          <artifactId>jackson-datatype-jsr310</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>com.fasterxml.jackson.core</groupId>
          <artifactId>jackson-databind</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.micrometer</groupId>
          <artifactId>micrometer-core</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>com.h2database</groupId>
          <artifactId>h2</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.mariadb.jdbc</groupId>
          <artifactId>mariadb-java-client</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>com.mysql</groupId>
          <artifactId>mysql-connector-j</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.postgresql</groupId>
          <artifactId>postgresql</artifactId>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
