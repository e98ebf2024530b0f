<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.kurve</groupId>
    <artifactId>kurve</artifactId>
    <version>${revision}</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>
  <artifactId>kurve-backup</artifactId>
  <name>kurve :: backup</name>
  <dependencies>
    <dependency>
      <groupId>io.kurve</groupId>
      <artifactId>kurve-core</artifactId>
    </dependency>
    <dependency>
      <groupId>io.kurve</groupId>
      <artifactId>kurve-client</artifactId>
    </dependency>
    <dependency>
      <groupId>com.github.luben</groupId>
      <artifactId>zstd-jni</artifactId>
      <version>${zstd.version}</version>
    </dependency>
    <dependency>
      <groupId>io.kurve</groupId>
      <artifactId>kurve-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.kurve</groupId>
      <artifactId>kurve-objectstore</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
