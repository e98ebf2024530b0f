<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.kurve</groupId>
    <artifactId>kurve</artifactId>
    <version>${revision}</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>
  <artifactId>kurve-simulation</artifactId>
  <name>kurve :: simulation</name>
  <properties>
    <!-- It computes for minutes. SimThreads schedules virtual threads itself, and abandons those of dead processes. -->
    <kurve.test.jvm>-XX:+UseParallelGC --add-opens=java.base/java.lang=ALL-UNNAMED -Djdk.trackAllThreads=false</kurve.test.jvm>
  </properties>
  <dependencies>
    <dependency>
      <groupId>io.kurve</groupId>
      <artifactId>kurve-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.kurve</groupId>
      <artifactId>kurve-chunkserver</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.kurve</groupId>
      <artifactId>kurve-mds</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.kurve</groupId>
      <artifactId>kurve-client</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.kurve</groupId>
      <artifactId>kurve-fsprotocol</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.kurve</groupId>
      <artifactId>kurve-backup</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.kurve</groupId>
      <artifactId>kurve-metaserver</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.kurve</groupId>
      <artifactId>kurve-testkit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
