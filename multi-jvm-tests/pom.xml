<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.spg99</groupId>
    <artifactId>spg99</artifactId>
    <version>0.7.0</version>
  </parent>
  <artifactId>multi-jvm-tests</artifactId>
  <description>Tests of whole platforms, over real JVMs and real PostgreSQL</description>

  <properties>
    <!-- The platforms of the tests keep their data below this directory. .ci/run names one in memory. -->
    <spg99.test.data>${java.io.tmpdir}</spg99.test.data>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.spg99</groupId>
      <artifactId>distribution</artifactId>
      <type>pom</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- For the script in it, axe.min.js, which looks for what keeps people from using a page. -->
      <groupId>com.deque.html.axe-core</groupId>
      <artifactId>selenium</artifactId>
      <version>4.14.1</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.yaml</groupId>
      <artifactId>snakeyaml</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.spg99</groupId>
      <artifactId>test-rules</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <compilerArgs combine.children="append">
            <!-- The class path names the directory of main classes, and this module has none. -->
            <arg>-Xlint:-path</arg>
          </compilerArgs>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <skipIfEmpty>true</skipIfEmpty>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <argLine>${test.jvm.args} ${test.tls} "-Djava.io.tmpdir=${spg99.test.data}"</argLine>
          <systemPropertyVariables>
            <!-- Several classes run at a time, and the methods of a class one after the other. @Isolated classes run last, alone. -->
            <junit.jupiter.execution.parallel.enabled>true</junit.jupiter.execution.parallel.enabled>
            <junit.jupiter.execution.parallel.mode.classes.default>concurrent</junit.jupiter.execution.parallel.mode.classes.default>
            <junit.jupiter.execution.parallel.config.strategy>fixed</junit.jupiter.execution.parallel.config.strategy>
            <junit.jupiter.execution.parallel.config.fixed.parallelism>${test.workers}</junit.jupiter.execution.parallel.config.fixed.parallelism>
            <junit.jupiter.execution.parallel.config.fixed.max-pool-size>${test.workers}</junit.jupiter.execution.parallel.config.fixed.max-pool-size>
            <spg99.tools>${spg99.tools}</spg99.tools>
            <spg99.train>${spg99.train}</spg99.train>
            <spg99.packages>${maven.multiModuleProjectDirectory}/distribution/target/packages</spg99.packages>
            <spg99.node.logs>${project.build.directory}/nodes</spg99.node.logs>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <!-- This module is built last. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>report-skipped-tests</id>
            <phase>verify</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <executable>sh</executable>
              <arguments>
                <argument>${maven.multiModuleProjectDirectory}/test-rules/report-skipped.sh</argument>
                <argument>${spg99.skipped}</argument>
                <argument>${spg99.ci}</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
