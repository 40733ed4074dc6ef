<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.concordkv</groupId>
    <artifactId>concordkv</artifactId>
    <version>1.2.1-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>rules</artifactId>
  <description>Tests of the layers, the names, the documents and the released interfaces.</description>

  <properties>
    <jar.skipIfEmpty>true</jar.skipIfEmpty>
    <maven.javadoc.skip>true</maven.javadoc.skip>
  </properties>

  <dependencies>
    <!-- The tests read the classes of all modules, so these are built first. -->
    <dependency><groupId>io.concordkv</groupId><artifactId>cli</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>runner</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>sim</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>junit</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>concordkv-spring-boot-starter</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency>
      <groupId>io.concordkv</groupId><artifactId>bench</artifactId><version>${project.version}</version><scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>json-schema</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>kafka</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>webhook</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>ldap</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>oidc</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <!-- The signatures of the starter name these optional libraries. -->
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-autoconfigure</artifactId><version>${boot.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-health</artifactId><version>${boot.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.cloud</groupId><artifactId>spring-cloud-commons</artifactId><version>${cloud.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.cloud</groupId><artifactId>spring-cloud-context</artifactId><version>${cloud.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.integration</groupId><artifactId>spring-integration-core</artifactId><version>${integration.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-test</artifactId><version>${spring.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>${micrometer.version}</version><scope>test</scope></dependency>
  </dependencies>
</project>
