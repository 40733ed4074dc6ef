<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.concordkv</groupId>
    <artifactId>concordkv</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>cli</artifactId>

  <properties>
    <test.compiler.level>1</test.compiler.level>
    <!-- No other module is left to use the second processor. -->
    <integration.forks>2</integration.forks>
    <maven.javadoc.skip>true</maven.javadoc.skip>
  </properties>

  <dependencies>
    <dependency><groupId>io.concordkv</groupId><artifactId>server</artifactId></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>console</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>client</artifactId></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>node</artifactId></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>backup</artifactId></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>replica</artifactId></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>storage</artifactId></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>embedded</artifactId></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>tls</artifactId></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>plugin</artifactId></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>transport</artifactId></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>proto</artifactId></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>mvcc</artifactId></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>raft</artifactId></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>base</artifactId></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java-util</artifactId></dependency>
    <dependency><groupId>de.siegmar</groupId><artifactId>fastcsv</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>org.jline</groupId><artifactId>jline</artifactId></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>org.snakeyaml</groupId><artifactId>snakeyaml-engine</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId><version>${aws.version}</version>
      <exclusions>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>apache-client</artifactId></exclusion>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <!-- The SDK loads it for roles and web identities. -->
      <groupId>software.amazon.awssdk</groupId><artifactId>sts</artifactId><version>${aws.version}</version><scope>runtime</scope>
      <exclusions>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>apache-client</artifactId></exclusion>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>url-connection-client</artifactId><version>${aws.version}</version></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>sim</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.etcd</groupId><artifactId>jetcd-core</artifactId><scope>test</scope></dependency>
    <!-- The tests load the folders of the shipped plugins, so these are built first. -->
    <dependency><groupId>io.concordkv</groupId><artifactId>json-schema</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>kafka</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>webhook</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>ldap</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.concordkv</groupId><artifactId>oidc</artifactId><version>${project.version}</version><scope>test</scope></dependency>
  </dependencies>

  <build>
    <finalName>concord</finalName>
    <plugins>
      <plugin>
        <!-- The launchers start this jar: the class path stands in its manifest, in a fixed order,
             since a start-up cache is only good for the very class path it was made with. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifest>
              <addClasspath>true</addClasspath>
              <classpathPrefix>lib/</classpathPrefix>
              <mainClass>io.concordkv.cli.Concord</mainClass>
            </manifest>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>lib</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
              <overWriteSnapshots>true</overWriteSnapshots>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- The integration tests start hundreds of processes, each in half of the time with the start-up cache. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <version>3.6.3</version>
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
