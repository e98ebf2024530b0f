<configuration>
  <!-- Tests that look for lines attach their own listener. -->
  <root level="OFF"/>
</configuration>
