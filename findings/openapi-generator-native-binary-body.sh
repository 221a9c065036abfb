#!/usr/bin/env bash
# One would expect: a generated client sends a request body of `type: string, format: binary` as its bytes, and reads
#   JSON as UTF-8.
# What happens: Java's library `native` takes a File and sends that file's path, in quotes. It also decodes JSON in the
#   platform's charset, which before Java 18 follows the locale, so letters outside ASCII are replaced without an error.
# What to do: declare a textual request body, such as XML, as a plain string. Run Java 17 with -Dfile.encoding=UTF-8.
# Source: Java/libraries/native/api.mustache in openapi-generator 7.27.0; RFC 8259, section 8.1.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
export JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1

cat > api.yaml << 'END'
openapi: 3.0.3
info: { title: Letters, version: "1" }
paths:
  /letters:
    post:
      operationId: send
      requestBody: { content: { application/xml: { schema: { type: string, format: binary } } } }
      responses:
        "200":
          description: The readers
          content: { application/json: { schema: { type: array, items: { type: string } } } }
END
cat > Main.java << 'END'
import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.nio.file.*;
import org.openapitools.client.ApiClient;
import org.openapitools.client.api.DefaultApi;

class Main {
  static volatile String received;

  public static void main(String[] args) throws Exception {
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/", exchange -> {
      received = new String(exchange.getRequestBody().readAllBytes());
      exchange.getResponseHeaders().add("content-type", "application/json; charset=utf-8");
      exchange.sendResponseHeaders(200, 0);
      exchange.getResponseBody().write("[\"\u00c5sa\"]".getBytes("UTF-8"));
      exchange.close();
    });
    server.start();
    try {
      var client = new ApiClient().setHost("127.0.0.1").setPort(server.getAddress().getPort());
      var letter = Files.writeString(Path.of("letter.xml"), "<Letter/>").toFile();
      var name = new DefaultApi(client).send(letter).get(0);
      System.out.println("openapi-generator 7.27.0, native: sent " + received + ", read " + name);
      if (!received.endsWith("letter.xml\"") || name.equals("\u00c5sa")) throw new Error("the client has changed");
    } finally {
      server.stop(0);
    }
  }
}
END
plugin=org.apache.maven.plugins:maven-dependency-plugin:3.8.1
mvn -q -B $plugin:copy -Dartifact=org.openapitools:openapi-generator-cli:7.27.0 -DoutputDirectory=.
java -jar openapi-generator-cli-7.27.0.jar generate -g java --library native -i api.yaml > generator.log
mvn -q -B $plugin:copy-dependencies -DincludeScope=compile
javac -cp 'target/dependency/*' -sourcepath src/main/java -d classes Main.java
# The default of Java 17 in the locale C.
java -Dfile.encoding=US-ASCII -cp 'classes:target/dependency/*' Main
