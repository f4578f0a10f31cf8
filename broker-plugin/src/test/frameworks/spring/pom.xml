<?xml version="1.0" encoding="UTF-8"?>
<!-- Not a module of JumpMQ's build: ".ci/run frameworks" builds a copy of this directory. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>4.1.3</version>
    <relativePath/>
  </parent>
  <groupId>io.jumpmq.frameworks</groupId>
  <artifactId>spring-workers</artifactId>
  <version>0</version>

  <dependencies>
    <!-- It brings Spring AMQP. -->
    <dependency>
      <groupId>org.springframework.cloud</groupId>
      <artifactId>spring-cloud-stream-binder-rabbit</artifactId>
      <version>5.0.5</version>
    </dependency>
  </dependencies>
</project>
