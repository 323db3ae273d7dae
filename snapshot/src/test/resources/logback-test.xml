<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} %msg%n%ex</pattern>
    </encoder>
  </appender>
  <logger name="io.spg99" level="INFO"/>
  <root level="WARN">
    <appender-ref ref="OUT"/>
  </root>
</configuration>
