<!-- The servers of a playground: into a file, of which three parts are kept. -->
<configuration>
  <appender name="log" class="ch.qos.logback.core.rolling.RollingFileAppender">
    <file>${kurve.log.file}</file>
    <rollingPolicy class="ch.qos.logback.core.rolling.FixedWindowRollingPolicy">
      <fileNamePattern>${kurve.log.file}.%i</fileNamePattern>
      <minIndex>1</minIndex>
      <maxIndex>2</maxIndex>
    </rollingPolicy>
    <triggeringPolicy class="ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy">
      <maxFileSize>${kurve.log.part:-16MB}</maxFileSize>
      <checkIncrement>500 milliseconds</checkIncrement>
    </triggeringPolicy>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0} [%thread] %msg%n</pattern>
    </encoder>
  </appender>
  <include resource="logback-levels.xml"/>
</configuration>
