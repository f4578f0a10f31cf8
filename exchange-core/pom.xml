<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.jumpmq</groupId>
    <artifactId>jumpmq</artifactId>
    <version>0.5.0</version>
  </parent>
  <artifactId>exchange-core</artifactId>
  <name>JumpMQ exchange core</name>
  <description>Hash algorithms, ring state, commands and movement; knows no AMQP</description>

  <dependencies>
    <dependency>
      <groupId>com.dynatrace.hash4j</groupId>
      <artifactId>hash4j</artifactId>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>build-helper-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>testing</id>
            <goals>
              <goal>add-test-source</goal>
            </goals>
            <configuration>
              <sources>
                <source>src/testing/java</source>
              </sources>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The sources and Javadoc jars of a release build, "mvn package -DskipTests". Test runs do not wait for them. -->
      <id>sources</id>
      <activation>
        <property>
          <name>skipTests</name>
        </property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-source-plugin</artifactId>
          </plugin>
          <plugin>
            <artifactId>maven-javadoc-plugin</artifactId>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Mutation tests, outside the gate: see docs/internals/mutation-tests.md. -->
      <id>pit</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <executions>
              <execution>
                <id>ring</id>
                <configuration>
                  <skip>false</skip>
                  <reportsDirectory>${project.build.directory}/pit-reports/ring</reportsDirectory>
                  <targetClasses>
                    <param>io.jumpmq.ring.*</param>
                  </targetClasses>
                  <targetTests>
                    <param>io.jumpmq.ring.*Test</param>
                  </targetTests>
                  <excludedTestClasses>
                    <param>io.jumpmq.ring.RingArchitectureTest</param>
                  </excludedTestClasses>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
