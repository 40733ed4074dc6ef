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
  <artifactId>stress</artifactId>

  <dependencies>
    <dependency><groupId>io.concordkv</groupId><artifactId>storage</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>embedded</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>transport</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>server</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.jetbrains.lincheck</groupId><artifactId>lincheck</artifactId><version>3.7</version><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration><argLine>${test.jvm.args} @test.args</argLine></configuration>
      </plugin>
    </plugins>
  </build>
</project>
