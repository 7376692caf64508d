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
  <artifactId>sierra-storage</artifactId>
  <name>SierraDB storage engine</name>
  <description>The storage engine: segments, indexes and erasure. The engine needs no server or network, so an application can embed it.</description>

  <properties>
    <tests.forks>${tests.busyForks}</tests.forks>
    <tests.pendingSealLimit/>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.sierra</groupId>
      <artifactId>sierra-protocol</artifactId>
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
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <!-- Required only by a store with compressed segments. -->
      <groupId>com.github.luben</groupId>
      <artifactId>zstd-jni</artifactId>
      <optional>true</optional>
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

  <build>
    <plugins>
      <!-- Documents only the types that an application needs for embedding. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-javadoc-plugin</artifactId>
        <configuration>
          <legacyMode>true</legacyMode> <!-- uses the class path, where all JDK modules are visible -->
          <sourceFileIncludes>
            <include>io/sierra/storage/EventStore.java</include>
            <include>io/sierra/storage/StoreOptions.java</include>
            <include>io/sierra/storage/SegmentCodec.java</include>
            <include>io/sierra/storage/bucket/EraseStatus.java</include>
            <include>io/sierra/storage/read/EventView.java</include>
            <include>io/sierra/storage/read/EventVisitor.java</include>
            <include>io/sierra/storage/read/ScanRange.java</include>
          </sourceFileIncludes>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <!-- The in-memory and the faulty device, for the tests of other modules. -->
            <id>devices-for-tests</id>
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
      <!-- The full-size simulations and the tests of lock-free code need the optimizing compiler. One JVM compiles the code once. -->
      <id>system</id>
      <properties>
        <tests.forks>1</tests.forks>
        <tests.compiler>${tests.optimizing}</tests.compiler>
      </properties>
    </profile>
  </profiles>
</project>
