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
  <artifactId>simulation</artifactId>
  <description>spg99 verify: the seeded simulations of the WAL protocol and the history</description>

  <dependencies>
    <dependency>
      <groupId>io.spg99</groupId>
      <artifactId>server</artifactId>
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
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- The simulation is bound by the CPU, so the optimising compiler pays off. -->
          <argLine>${test.jvm.args} -XX:TieredStopAtLevel=4 -XX:CompilerThreadPriority=-1</argLine>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
