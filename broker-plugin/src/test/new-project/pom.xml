<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <!-- A project outside JumpMQ's build that uses one artifact of a release. .ci/test-release sets the other properties. -->
  <groupId>example</groupId>
  <artifactId>new-project</artifactId>
  <version>1</version>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <maven.compiler.release>17</maven.compiler.release>
  </properties>

  <repositories>
    <repository>
      <id>jumpmq-release</id>
      <url>file://${jumpmq.repository}</url>
      <releases>
        <checksumPolicy>fail</checksumPolicy>
      </releases>
    </repository>
  </repositories>

  <dependencies>
    <dependency>
      <groupId>io.jumpmq</groupId>
      <artifactId>${jumpmq.artifact}</artifactId>
      <version>${jumpmq.version}</version>
    </dependency>
    <!-- An IDE would fetch these two. -->
    <dependency>
      <groupId>io.jumpmq</groupId>
      <artifactId>${jumpmq.artifact}</artifactId>
      <version>${jumpmq.version}</version>
      <classifier>sources</classifier>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.jumpmq</groupId>
      <artifactId>${jumpmq.artifact}</artifactId>
      <version>${jumpmq.version}</version>
      <classifier>javadoc</classifier>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-resources-plugin</artifactId>
        <version>${resources-plugin.version}</version>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>${compiler-plugin.version}</version>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>${dependency-plugin.version}</version>
        <configuration>
          <includeScope>runtime</includeScope>
          <outputFile>target/classpath</outputFile>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
