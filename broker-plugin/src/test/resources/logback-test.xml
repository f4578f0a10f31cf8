<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd HH:mm:ss.SSS} %-5level %logger{0} %msg%n</pattern>
    </encoder>
  </appender>
  <root level="INFO">
    <appender-ref ref="console"/>
  </root>
  <logger name="io.netty" level="WARN"/>
  <logger name="io.undertow" level="WARN"/>
  <logger name="io.microraft" level="${raft.log:-ERROR}"/>
  <logger name="io.microraft.impl.task.TransferLeadershipTask" level="${raft.log:-OFF}"/>
  <logger name="org.jboss" level="WARN"/>
  <logger name="org.xnio" level="WARN"/>
</configuration>
