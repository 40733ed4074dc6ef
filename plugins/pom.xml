<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.concordkv</groupId>
    <artifactId>concordkv</artifactId>
    <version>1.2.1-SNAPSHOT</version>
  </parent>
  <artifactId>plugins</artifactId>
  <packaging>pom</packaging>
  <description>The shipped plugins. The build puts each one with its libraries into target/shipped/NAME.</description>

  <modules>
    <module>json-schema</module>
    <module>kafka</module>
    <module>ldap</module>
    <module>oidc</module>
    <module>webhook</module>
  </modules>

  <dependencies>
    <dependency><groupId>io.concordkv</groupId><artifactId>plugin</artifactId><scope>provided</scope></dependency>
  </dependencies>

  <profiles>
    <profile>
      <id>shipped-folder</id>
      <activation><file><exists>src/main</exists></file></activation>
      <properties>
        <shipped.folder>${project.basedir}/../target/shipped/${project.artifactId}</shipped.folder>
        <maven.javadoc.skip>true</maven.javadoc.skip>
      </properties>
      <build>
        <plugins>
          <plugin>
            <!-- A plugin consists of all jars in its folder, so those of earlier builds must go. -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-clean-plugin</artifactId>
            <executions>
              <execution>
                <phase>prepare-package</phase>
                <goals><goal>clean</goal></goals>
                <configuration>
                  <excludeDefaultDirectories>true</excludeDefaultDirectories>
                  <filesets>
                    <fileset>
                      <directory>${shipped.folder}</directory>
                      <excludes><exclude>${project.build.finalName}.jar</exclude></excludes>
                    </fileset>
                  </filesets>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-jar-plugin</artifactId>
            <configuration>
              <outputDirectory>${shipped.folder}</outputDirectory>
              <archive>
                <manifestEntries combine.self="override">
                  <Concord-Plugin-Api>3</Concord-Plugin-Api>
                  <Implementation-Version>${project.version}</Implementation-Version>
                </manifestEntries>
              </archive>
            </configuration>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <id>libraries</id>
                <phase>package</phase>
                <goals><goal>copy-dependencies</goal></goals>
                <configuration>
                  <includeScope>runtime</includeScope>
                  <excludeArtifactIds>slf4j-api,jspecify</excludeArtifactIds>
                  <outputDirectory>${shipped.folder}</outputDirectory>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
