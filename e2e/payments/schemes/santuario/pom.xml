<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>sign</artifactId>
  <version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.santuario</groupId><artifactId>xmlsec</artifactId><version>4.0.4</version></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin><artifactId>maven-dependency-plugin</artifactId><version>3.8.1</version></plugin>
    </plugins>
  </build>
</project>
