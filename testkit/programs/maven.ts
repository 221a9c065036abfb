import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { cached, runTool, type Source } from "./source.ts";

type Coordinates = `${string}:${string}:${string}`;

export const copyDependencies = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies";

/** Downloads Java libraries, each `group:artifact:version`, with their dependencies. The result is a class path. */
export function maven(library: Coordinates, ...others: readonly Coordinates[]): Source {
  const dependencies = [library, ...others].map((each) => `<dependency>${toElements(each)}</dependency>`);
  const pom = `<project>
  <modelVersion>4.0.0</modelVersion>
  ${toElements("validator-swarm:libraries:0")}
  <dependencies>${dependencies.join("")}</dependencies>
</project>`;
  function download(folder: string): void {
    writeFileSync(join(folder, "pom.xml"), pom);
    runTool("mvn", ["--batch-mode", "--quiet", copyDependencies], { cwd: folder });
  }
  return {
    registry: "Maven Central",
    version: library.slice(library.lastIndexOf(":") + 1),
    install: (name) => join(cached(name, pom, download), "target/dependency/*"),
  };
}

function toElements(coordinates: Coordinates): string {
  const [group, artifact, version] = coordinates.split(":");
  return `<groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version>`;
}
