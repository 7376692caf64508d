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
  <artifactId>sierra-backup</artifactId>
  <name>SierraDB backup</name>
  <description>Backup, restore and repair of a store's files, as the sierradb tools run them.</description>

  <properties>
    <!-- The module has no documented type. -->
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <emptyJavadoc.phase>package</emptyJavadoc.phase>
    <tests.forks>${tests.busyForks}</tests.forks>
    <tests.pendingSealLimit/>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.sierra</groupId>
      <artifactId>sierra-storage</artifactId>
    </dependency>
    <dependency>
      <groupId>org.agrona</groupId>
      <artifactId>agrona</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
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
      <artifactId>sierra-test-support</artifactId>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <!-- The full-size simulations need the optimizing compiler. One JVM compiles the code once. -->
      <id>system</id>
      <properties>
        <tests.forks>1</tests.forks>
        <tests.compiler>${tests.optimizing}</tests.compiler>
      </properties>
    </profile>
    <profile>
      <!-- The engine's fixtures and logging configuration; a quick build makes nothing for tests. -->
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
