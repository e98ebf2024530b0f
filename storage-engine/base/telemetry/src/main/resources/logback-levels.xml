<included>
  <turboFilter class="io.kurve.telemetry.log.UnreachablePeerFilter"/>
  <!-- Late answers to votes are warnings to jraft, and daily life to us. -->
  <logger name="com.alipay" level="${KURVE_RAFT_LOG:-ERROR}"/>
  <logger name="io.netty.bootstrap" level="ERROR"/>
  <!-- On a machine with only a loopback interface, each command would warn of a missing hardware address. -->
  <logger name="io.netty.util.internal.MacAddressUtil" level="ERROR"/>
  <logger name="io.netty" level="WARN"/>
  <logger name="io.grpc" level="WARN"/>
  <!-- jetcd warns that its retries are used up after every failed call, although retries are off. -->
  <logger name="io.etcd.jetcd.impl" level="ERROR"/>
  <root level="${KURVE_LOG:-INFO}">
    <appender-ref ref="log"/>
  </root>
</included>
