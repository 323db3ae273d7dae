<configuration>
  <conversionRule conversionWord="databaseName" class="io.spg99.server.cli.DatabaseNameConverter"/>
  <!-- What a client has written makes no second line and speaks to no terminal: control and format characters become
       spaces, in exceptions all but the line ends before what belongs to a stack trace. -->
  <variable name="LINE" value="%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX,UTC} %-5level [%logger{20}] %replace(%databaseName%replace(%mdc{database}){'(.+)','database=$1 '}%msg){'[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+',' '}%n%replace(%ex{12}){'(?:[\p{Cc}\p{Cf}\p{Zl}\p{Zp}&amp;&amp;[^\n\t]]|\n(?!\tat |\t\.\.\. |\t?Caused by: |\t?Suppressed: |\t?Wrapped by: |\z))+',' '}"/>
  <!-- The command line sets spg99.log.dir and spg99.log.console before the first logger is made. -->
  <appender name="FILE" class="ch.qos.logback.core.rolling.RollingFileAppender">
    <file>${spg99.log.dir:-${java.io.tmpdir}/spg99-log-${user.name}}/spg99.log</file>
    <rollingPolicy class="ch.qos.logback.core.rolling.SizeAndTimeBasedRollingPolicy">
      <fileNamePattern>${spg99.log.dir:-${java.io.tmpdir}/spg99-log-${user.name}}/spg99.%d{yyyy-MM-dd}.%i.log.gz</fileNamePattern>
      <maxFileSize>8MB</maxFileSize>
      <maxHistory>14</maxHistory>
      <totalSizeCap>512MB</totalSizeCap>
    </rollingPolicy>
    <encoder>
      <pattern>${LINE}</pattern>
    </encoder>
  </appender>
  <appender name="CONSOLE" class="io.spg99.server.cli.ConsoleLog">
    <format>${spg99.log.console:-off}</format>
    <pattern>${LINE}</pattern>
  </appender>
  <logger name="org.apache.pekko" level="WARN"/>
  <!-- It warns of each shard that does not answer a query, and no shard does while it moves. -->
  <logger name="org.apache.pekko.cluster.sharding.ShardRegion" level="ERROR"/>
  <!-- It warns of each late heartbeat of each member, which are thousands when the cluster is short of CPU. -->
  <logger name="org.apache.pekko.remote.PhiAccrualFailureDetector" level="ERROR"/>
  <!-- It warns of our own serializers at each start. Remoting and the journal log every failure of a serializer. -->
  <logger name="org.apache.pekko.serialization" level="ERROR"/>
  <logger name="com.zaxxer.hikari" level="WARN"/>
  <!-- They warn of each pooled connection whenever the system database moves. -->
  <logger name="com.zaxxer.hikari.pool.PoolBase" level="ERROR"/>
  <logger name="com.zaxxer.hikari.pool.ProxyConnection" level="ERROR"/>
  <logger name="slick" level="WARN"/>
  <logger name="io.netty" level="WARN"/>
  <!-- Below this level it logs the headers and bodies of requests to the bucket. -->
  <logger name="org.apache.hc" level="WARN"/>
  <!-- A Gateway that joins its cluster again counts in another registry from then on, as it should. -->
  <logger name="io.micrometer.core.instrument.composite" level="ERROR"/>
  <root level="INFO">
    <appender-ref ref="FILE"/>
    <appender-ref ref="CONSOLE"/>
  </root>
</configuration>
