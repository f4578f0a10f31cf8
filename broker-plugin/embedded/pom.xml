<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.jumpmq</groupId>
    <artifactId>jumpmq</artifactId>
    <version>2.0.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>jumpmq-embedded</artifactId>
  <name>JumpMQ embedded</name>
  <description>The broker and its JUnit extension, with private copies of all libraries but SLF4J</description>

  <dependencies>
    <dependency>
      <groupId>io.jumpmq</groupId>
      <artifactId>broker-plugin</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <!-- Otherwise a second build would start from the first one's shaded jar, and keep its classes. -->
          <forceCreation>true</forceCreation>
          <archive>
            <manifestEntries>
              <Automatic-Module-Name>io.jumpmq.embedded</Automatic-Module-Name>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <phase>package</phase>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <artifactSet>
                <excludes>
                  <exclude>org.slf4j:*</exclude>
                </excludes>
              </artifactSet>
              <filters combine.children="append">
                <filter>
                  <!-- The plugin cannot relocate these, so they could hide files of the application's own libraries. -->
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>**/module-info.class</exclude>
                    <exclude>META-INF/*.kotlin_module</exclude>
                    <exclude>META-INF/*.properties</exclude>
                    <exclude>META-INF/INDEX.LIST</exclude>
                    <exclude>META-INF/jandex.idx</exclude>
                    <exclude>META-INF/native-image/**</exclude>
                    <exclude>META-INF/services/reactor.*</exclude>
                    <exclude>META-INF/versions/**</exclude>
                    <exclude>schema/**</exclude>
                  </excludes>
                </filter>
              </filters>
              <relocations>
                <relocation>
                  <pattern>com.dynatrace</pattern>
                  <shadedPattern>io.jumpmq.shaded.com.dynatrace</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.fasterxml</pattern>
                  <shadedPattern>io.jumpmq.shaded.com.fasterxml</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.micrometer</pattern>
                  <shadedPattern>io.jumpmq.shaded.io.micrometer</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.microraft</pattern>
                  <shadedPattern>io.jumpmq.shaded.io.microraft</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.netty</pattern>
                  <shadedPattern>io.jumpmq.shaded.io.netty</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.prometheus</pattern>
                  <shadedPattern>io.jumpmq.shaded.io.prometheus</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.smallrye</pattern>
                  <shadedPattern>io.jumpmq.shaded.io.smallrye</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.undertow</pattern>
                  <shadedPattern>io.jumpmq.shaded.io.undertow</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.HdrHistogram</pattern>
                  <shadedPattern>io.jumpmq.shaded.org.HdrHistogram</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.apache.commons</pattern>
                  <shadedPattern>io.jumpmq.shaded.org.apache.commons</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.apache.qpid</pattern>
                  <shadedPattern>io.jumpmq.shaded.org.apache.qpid</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.bouncycastle</pattern>
                  <shadedPattern>io.jumpmq.shaded.org.bouncycastle</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.jboss</pattern>
                  <shadedPattern>io.jumpmq.shaded.org.jboss</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.jctools</pattern>
                  <shadedPattern>io.jumpmq.shaded.org.jctools</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.roaringbitmap</pattern>
                  <shadedPattern>io.jumpmq.shaded.org.roaringbitmap</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.wildfly</pattern>
                  <shadedPattern>io.jumpmq.shaded.org.wildfly</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.xnio</pattern>
                  <shadedPattern>io.jumpmq.shaded.org.xnio</shadedPattern>
                </relocation>
                <relocation>
                  <!-- Netty derives the names of its native libraries from its package. -->
                  <pattern>META-INF/native/libnetty</pattern>
                  <shadedPattern>META-INF/native/libio_jumpmq_shaded_netty</shadedPattern>
                </relocation>
              </relocations>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <!-- The output of Shade's transformer for notices depends on the locale and the year. -->
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                  <resource>META-INF/NOTICE</resource>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                  <resource>META-INF/NOTICE.txt</resource>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                  <resource>META-INF/LICENSE.txt</resource>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                  <resource>META-INF/LICENSE.md</resource>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Installs the jar in the local repository, and builds the applications in src/it against it. -->
        <artifactId>maven-invoker-plugin</artifactId>
        <version>${invoker-plugin.version}</version>
        <configuration>
          <skipInstallation>${slow.skip}</skipInstallation>
          <skipInvocation>${slow.skip}</skipInvocation>
          <cloneProjectsTo>${project.build.directory}/it</cloneProjectsTo>
          <mavenOpts>@../../../../../.mvn/jvm.config</mavenOpts>
          <!-- Otherwise maven.test.failure.ignore would turn a failure into a warning. -->
          <ignoreFailures>false</ignoreFailures>
          <streamLogsOnFailures>true</streamLogsOnFailures>
          <timeoutInSeconds>900</timeoutInSeconds>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>install</goal>
              <goal>run</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
