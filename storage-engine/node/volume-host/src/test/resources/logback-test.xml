<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%level %msg%n</pattern>
    </encoder>
  </appender>
  <!-- Of hosts in processes of their own: their tests read it. -->
  <logger name="io.kurve.blockdev.block.Inheritance" level="INFO" additivity="false">
    <appender-ref ref="OUT"/>
  </logger>
  <root level="OFF"/>
</configuration>
