<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.sierra</groupId>
    <artifactId>sierra</artifactId>
    <version>0.5.0</version>
  </parent>
  <artifactId>sierra-dist</artifactId>
  <packaging>pom</packaging>
  <name>SierraDB packages</name>
  <description>What is installed: an archive for Linux, macOS and WSL, and a Debian package.</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <!-- The tests need the packages, so all of them run after the package phase. -->
    <tests.unit.phase>none</tests.unit.phase>
    <tests.integration.phase>integration-test</tests.integration.phase>
    <packages.directory>${project.basedir}/../target</packages.directory>
    <archive.name>sierradb-${project.version}</archive.name>
    <archive.file>${packages.directory}/${archive.name}.tar.gz</archive.file>
    <debian.file>${packages.directory}/sierradb_${project.version}_all.deb</debian.file>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.sierra</groupId>
      <artifactId>sierra-server</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.commons</groupId>
      <artifactId>commons-compress</artifactId>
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
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <execution>
            <!-- Writes the publisher and the version into Debian's files. -->
            <id>debian-files</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <property file="publisher.properties" prefix="publisher"/>
                <!-- 1.0.0~rc1 comes before 1.0.0; a hyphen would begin Debian's own revision. -->
                <loadresource property="debian.version">
                  <string value="${project.version}"/>
                  <filterchain>
                    <replacestring from="-" to="~"/>
                  </filterchain>
                </loadresource>
                <copy todir="${project.build.directory}" overwrite="true">
                  <fileset dir="src/debian" includes="control/*"/>
                </copy>
                <copy todir="${project.build.directory}" overwrite="true">
                  <fileset dir="src/debian" includes="changelog control/control"/>
                  <filterchain>
                    <expandproperties/>
                  </filterchain>
                </copy>
                <gzip src="${project.build.directory}/changelog" destfile="${project.build.directory}/changelog.gz"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-assembly-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <id>archive</id>
            <phase>package</phase>
            <goals>
              <goal>single</goal>
            </goals>
            <configuration>
              <descriptors>
                <descriptor>src/assembly/archive.xml</descriptor>
              </descriptors>
              <finalName>${archive.name}</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
              <outputDirectory>${packages.directory}</outputDirectory>
              <!-- The same archive, whoever builds it. -->
              <overrideUid>0</overrideUid>
              <overrideGid>0</overrideGid>
              <overrideUserName>root</overrideUserName>
              <overrideGroupName>root</overrideGroupName>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.vafer</groupId>
        <artifactId>jdeb</artifactId>
        <version>1.15</version>
        <executions>
          <execution>
            <id>debian</id>
            <phase>package</phase>
            <goals>
              <goal>jdeb</goal>
            </goals>
            <configuration>
              <skipPOMs>false</skipPOMs>
              <attach>false</attach>
              <changesEnabled>false</changesEnabled>
              <deb>${debian.file}</deb>
              <controlDir>${project.build.directory}/control</controlDir>
              <dataSet>
                <data>
                  <type>archive</type>
                  <src>${archive.file}</src>
                  <includes>*/sierra-server.jar,*/lib/**,*/bin/*.sh,*/bin/jvm.options</includes>
                  <mapper>
                    <type>perm</type>
                    <strip>1</strip>
                    <prefix>/usr/share/sierradb</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
                <data>
                  <type>archive</type>
                  <src>${archive.file}</src>
                  <includes>*/bin/sierradb</includes>
                  <mapper>
                    <type>perm</type>
                    <strip>1</strip>
                    <prefix>/usr/share/sierradb</prefix>
                    <filemode>755</filemode>
                  </mapper>
                </data>
                <data>
                  <type>link</type>
                  <linkName>/usr/bin/sierradb</linkName>
                  <linkTarget>/usr/share/sierradb/bin/sierradb</linkTarget>
                </data>
                <data>
                  <type>archive</type>
                  <src>${archive.file}</src>
                  <includes>*/README.md,*/CHANGELOG.md,*/docs/**,*/docker/**,*/config/**,*/deploy/**</includes>
                  <mapper>
                    <type>perm</type>
                    <strip>1</strip>
                    <prefix>/usr/share/doc/sierradb</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
                <data>
                  <type>file</type>
                  <src>${project.basedir}/src/debian/copyright</src>
                  <dst>/usr/share/doc/sierradb/copyright</dst>
                </data>
                <data>
                  <type>file</type>
                  <src>${project.build.directory}/changelog.gz</src>
                  <dst>/usr/share/doc/sierradb/changelog.gz</dst>
                </data>
                <data>
                  <type>file</type>
                  <src>${project.basedir}/src/debian/lintian-overrides</src>
                  <dst>/usr/share/lintian/overrides/sierradb</dst>
                </data>
                <data>
                  <type>file</type>
                  <src>${project.basedir}/../deploy/systemd/sierradb.service</src>
                  <dst>/usr/lib/systemd/system/sierradb.service</dst>
                </data>
                <data>
                  <type>file</type>
                  <src>${project.basedir}/src/debian/sierra.toml</src>
                  <dst>/etc/sierradb/sierra.toml</dst>
                  <conffile>true</conffile>
                  <mapper>
                    <type>perm</type>
                    <filemode>640</filemode>
                  </mapper>
                </data>
                <data>
                  <type>file</type>
                  <src>${project.basedir}/src/debian/default</src>
                  <dst>/etc/default/sierradb</dst>
                  <conffile>true</conffile>
                </data>
                <!-- So that all commands find the data where the service has it. -->
                <data>
                  <type>link</type>
                  <linkName>/usr/share/sierradb/config</linkName>
                  <linkTarget>/etc/sierradb</linkTarget>
                </data>
              </dataSet>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <compilerArgs combine.children="append">
            <!-- There are tests only, so target/classes is missing. -->
            <arg>-Xlint:-path</arg>
          </compilerArgs>
        </configuration>
        <executions>
          <execution>
            <id>tests</id>
            <goals>
              <goal>testCompile</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <sierra.version>${project.version}</sierra.version>
            <sierra.archive>${archive.file}</sierra.archive>
            <sierra.debian>${debian.file}</sierra.debian>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
