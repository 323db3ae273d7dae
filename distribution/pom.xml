<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.spg99</groupId>
    <artifactId>spg99</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>distribution</artifactId>
  <packaging>pom</packaging>
  <description>What the launcher runs, the archive, the Debian package and the container image</description>

  <dependencies>
    <dependency>
      <groupId>io.spg99</groupId>
      <artifactId>cluster-config</artifactId>
    </dependency>
  </dependencies>

  <properties>
    <packages.skip>false</packages.skip>
    <packages.kind>small</packages.kind>
  </properties>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <!-- A node's class path. -->
            <id>lib</id>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <excludeArtifactIds>simulation,benchmarks</excludeArtifactIds>
              <outputDirectory>${project.build.directory}/dist/lib</outputDirectory>
            </configuration>
          </execution>
          <execution>
            <!-- The launcher adds these for 'spg99 bench' and 'spg99 verify' only. -->
            <id>tools</id>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <includeArtifactIds>simulation,benchmarks</includeArtifactIds>
              <outputDirectory>${project.build.directory}/dist/tools</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- The packages are made of the same jars. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>packages</id>
            <phase>package</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <skip>${packages.skip}</skip>
              <executable>sh</executable>
              <arguments>
                <argument>${project.basedir}/build.sh</argument>
                <argument>${project.version}</argument>
                <argument>${project.build.outputTimestamp}</argument>
                <argument>${project.build.directory}/packages</argument>
                <argument>${packages.kind}</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- With -Dnode.only, the launcher builds nothing but a node's class path. -->
      <id>tools-and-client</id>
      <activation>
        <property>
          <name>!node.only</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>io.spg99</groupId>
          <artifactId>simulation</artifactId>
        </dependency>
        <dependency>
          <groupId>io.spg99</groupId>
          <artifactId>benchmarks</artifactId>
        </dependency>
        <dependency>
          <!-- The packages contain the client, so it is built first. It has a class path of its own. -->
          <groupId>io.spg99</groupId>
          <artifactId>client</artifactId>
          <scope>provided</scope>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- mvn -Pfull package: the packages also have conda-forge's PostgreSQL with pgvector. It needs micromamba. -->
      <id>full</id>
      <properties>
        <packages.kind>full</packages.kind>
      </properties>
    </profile>
    <profile>
      <!-- mvn -Pimage package: a container image as well. It takes a JDK apart and copies from this machine. -->
      <id>image</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>image</id>
                <phase>package</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <executable>sh</executable>
                  <arguments>
                    <argument>${project.basedir}/image/build.sh</argument>
                    <argument>${project.version}</argument>
                    <argument>${project.build.outputTimestamp}</argument>
                    <argument>${project.build.directory}/packages</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
