<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.sierra</groupId>
    <artifactId>sierra</artifactId>
    <version>0.10.0</version>
  </parent>
  <artifactId>sierra-api-check</artifactId>
  <name>SierraDB API check</name>
  <description>Fails the build if the public API changes incompatibly. The signature files of all published modules belong here.</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <api.mode>check</api.mode>
    <api.phase>pre-integration-test</api.phase>
  </properties>

  <!-- These and their dependencies are the published modules, which must be compiled before the check. -->
  <dependencies>
    <dependency>
      <groupId>io.sierra</groupId>
      <artifactId>sierra-server</artifactId>
      <version>${project.version}</version>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.sierra</groupId>
      <artifactId>sierra-client-test</artifactId>
      <version>${project.version}</version>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.sierra</groupId>
      <artifactId>sierra-testcontainers</artifactId>
      <version>${project.version}</version>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.sierra</groupId>
      <artifactId>sierra-spring-boot-starter</artifactId>
      <version>${project.version}</version>
      <scope>runtime</scope>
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
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <execution>
            <id>api</id>
            <phase>${api.phase}</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <java classname="io.sierra.apicheck.ApiCheck" classpathref="maven.runtime.classpath" fork="true"
                      resultproperty="api.status" outputproperty="api.report">
                  <jvmarg line="-XX:+UseSerialGC -XX:TieredStopAtLevel=1"/>
                  <arg value="${api.mode}"/>
                  <arg file="${project.basedir}/.."/>
                  <arg value="${build.folder}/classes"/>
                </java>
                <fail message="The API check failed.${line.separator}${api.report}${line.separator}">
                  <condition>
                    <isfailure code="${api.status}"/>
                  </condition>
                </fail>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- ./mvnw -Dquick -Pupdate-api compile: adds new public API to the signature files. -->
      <id>update-api</id>
      <properties>
        <api.mode>update</api.mode>
        <api.phase>compile</api.phase>
      </properties>
    </profile>
    <profile>
      <id>coverage</id>
      <!-- The report covers only direct dependencies. -->
      <dependencies>
        <dependency>
          <groupId>io.sierra</groupId>
          <artifactId>sierra-protocol</artifactId>
          <scope>runtime</scope>
        </dependency>
        <dependency>
          <groupId>io.sierra</groupId>
          <artifactId>sierra-client</artifactId>
          <scope>runtime</scope>
        </dependency>
        <dependency>
          <groupId>io.sierra</groupId>
          <artifactId>sierra-storage</artifactId>
          <scope>runtime</scope>
        </dependency>
        <dependency>
          <groupId>io.sierra</groupId>
          <artifactId>sierra-cluster</artifactId>
          <scope>runtime</scope>
        </dependency>
        <dependency>
          <groupId>io.sierra</groupId>
          <artifactId>sierra-server-common</artifactId>
          <scope>runtime</scope>
        </dependency>
        <dependency>
          <groupId>io.sierra</groupId>
          <artifactId>sierra-groups</artifactId>
          <scope>runtime</scope>
        </dependency>
        <dependency>
          <groupId>io.sierra</groupId>
          <artifactId>sierra-tools</artifactId>
          <scope>runtime</scope>
        </dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>report</id>
                <phase>verify</phase>
                <goals>
                  <goal>report-aggregate</goal>
                </goals>
                <configuration>
                  <title>SierraDB</title>
                  <outputDirectory>${project.basedir}/../target/coverage</outputDirectory>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
