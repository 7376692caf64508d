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
  <artifactId>sierra-cluster</artifactId>
  <name>SierraDB partitions and replication</name>
  <description>A node: partitions, quorum replication, membership and routing. File formats belong in sierra-storage, subscriptions in sierra-consumers, and client connections in sierra-server.</description>

  <properties>
    <tests.forks>2</tests.forks>
    <tests.pendingSealLimit/>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.sierra</groupId>
      <artifactId>sierra-storage</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jctools</groupId>
      <artifactId>jctools-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jgroups</groupId>
      <artifactId>jgroups</artifactId>
    </dependency>
    <dependency>
      <groupId>com.github.luben</groupId>
      <artifactId>zstd-jni</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.sierra</groupId>
      <artifactId>sierra-backup</artifactId>
      <scope>test</scope>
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
        <executions>
          <execution>
            <!-- An in-process cluster, for the tests of sierra-consumers. -->
            <id>fixtures-for-tests</id>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <includes>
                <include>io/sierra/cluster/TestCluster*</include>
              </includes>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- Documents only the types that an application needs for embedding. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-javadoc-plugin</artifactId>
        <configuration>
          <legacyMode>true</legacyMode> <!-- uses the class path, where all JDK modules are visible -->
          <sourceFileIncludes>
            <include>io/sierra/cluster/LocalNode.java</include>
            <include>io/sierra/cluster/NodeOptions.java</include>
          </sourceFileIncludes>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The full-size simulations and the tests of lock-free code need the optimizing compiler. One JVM compiles the code once. -->
      <id>system</id>
      <properties>
        <tests.forks>1</tests.forks>
        <tests.compiler>${tests.optimizing}</tests.compiler>
      </properties>
    </profile>
    <profile>
      <!-- The disks in memory; a quick build makes nothing for tests. -->
      <id>devices-for-tests</id>
      <activation>
        <property>
          <name>!quick</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>io.sierra</groupId>
          <artifactId>sierra-storage</artifactId>
          <type>test-jar</type>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
