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
  <artifactId>sierra-consumers</artifactId>
  <name>SierraDB consumers</name>
  <description>The server side of all consumers: subscriptions, long polls, the feed, the consumer groups of EFEED and EPSUB, and those of XREADGROUP. Parsing their commands and encoding their replies belongs in sierra-server. The tests of sierra-cluster that need a subscription are here too.</description>

  <properties>
    <!-- The module has no documented type. -->
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <emptyJavadoc.phase>package</emptyJavadoc.phase>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.sierra</groupId>
      <artifactId>sierra-server-common</artifactId>
    </dependency>
    <dependency>
      <groupId>org.pcollections</groupId>
      <artifactId>pcollections</artifactId>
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
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifest>
              <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
            </manifest>
          </archive>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The tests of lock-free code need the optimizing compiler. -->
      <id>system</id>
      <properties>
        <tests.compiler>${tests.optimizing}</tests.compiler>
      </properties>
    </profile>
    <profile>
      <!-- The test fixtures of other modules, which a quick build does not compile. -->
      <id>fixtures-for-tests</id>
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
        <dependency>
          <groupId>io.sierra</groupId>
          <artifactId>sierra-cluster</artifactId>
          <type>test-jar</type>
        </dependency>
        <dependency>
          <groupId>io.sierra</groupId>
          <artifactId>sierra-server-common</artifactId>
          <type>test-jar</type>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
