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
  <artifactId>system</artifactId>
  <description>Tests of whole clusters through the commands and the clients.</description>

  <properties>
    <jar.skipIfEmpty>true</jar.skipIfEmpty>
    <maven.javadoc.skip>true</maven.javadoc.skip>
  </properties>

  <dependencies>
    <dependency><groupId>io.concordkv</groupId><artifactId>cli</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>sim</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.etcd</groupId><artifactId>jetcd-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <!-- The tests load the folders of the shipped plugins, so these are built first. -->
    <dependency><groupId>io.concordkv</groupId><artifactId>json-schema</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>kafka</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>webhook</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>ldap</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>oidc</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.opentelemetry.proto</groupId><artifactId>opentelemetry-proto</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- The tests start hundreds of processes, each in half of the time with the start-up cache. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>start-up-cache</id>
            <phase>pre-integration-test</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <executable>${maven.multiModuleProjectDirectory}/bin/start-up-cache</executable>
              <arguments><argument>outdated</argument></arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
