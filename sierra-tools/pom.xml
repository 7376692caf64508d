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
  <artifactId>sierra-tools</artifactId>
  <name>SierraDB tools</name>
  <description>The subcommands of sierradb, such as backup, restore, import, export and cluster status. A tool works on files or as a client, and never depends on sierra-server.</description>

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
      <!-- Export and import read the checkpoints of groups. -->
      <groupId>io.sierra</groupId>
      <artifactId>sierra-backup</artifactId>
    </dependency>
    <dependency>
      <groupId>io.sierra</groupId>
      <artifactId>sierra-consumers</artifactId>
    </dependency>
    <dependency>
      <!-- The commands that talk to a running server. -->
      <groupId>io.sierra</groupId>
      <artifactId>sierra-client</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.dataformat</groupId>
      <artifactId>jackson-dataformat-csv</artifactId>
    </dependency>
    <dependency>
      <groupId>com.github.luben</groupId>
      <artifactId>zstd-jni</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <!-- Backup targets in S3. The server does not load these classes. -->
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>s3</artifactId>
      <exclusions>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>netty-nio-client</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <!-- Credentials from an assumed role, such as that of a Kubernetes service account. -->
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>sts</artifactId>
      <scope>runtime</scope>
      <exclusions>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>netty-nio-client</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <!-- Unlike url-connection-client, it keeps the error of an upload that is rejected early. -->
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>apache5-client</artifactId>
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
        <executions>
          <execution>
            <!-- An S3 server and filled stores, for the tests of other modules. -->
            <id>fixtures-for-tests</id>
            <goals>
              <goal>test-jar</goal>
            </goals>
          </execution>
        </executions>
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
          <artifactId>sierra-server-common</artifactId>
          <type>test-jar</type>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
