<configuration>
  <!-- Tests that look for lines attach their own listener. -->
  <root level="OFF"/>
  <!-- A halt on a thread of the server's leaves no other trace. -->
  <appender name="halts" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%thread: %message%n%exception{3}</pattern>
    </encoder>
  </appender>
  <logger name="io.kurve.testkit.failure" level="ERROR">
    <appender-ref ref="halts"/>
  </logger>
</configuration>
