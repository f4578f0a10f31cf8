<?xml version="1.0" encoding="UTF-8"?>
<!-- The libraries that benchmarks.sh fetches. It has no parent, so that PerfTest runs with its own versions of them. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.jumpmq</groupId>
  <artifactId>benchmark-libraries</artifactId>
  <version>1</version>
  <packaging>pom</packaging>

  <dependencies>
    <dependency>
      <groupId>com.rabbitmq</groupId>
      <artifactId>perf-test</artifactId>
      <version>2.22.1</version>
    </dependency>
  </dependencies>
</project>
