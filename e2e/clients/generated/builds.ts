/** Clients that real generators make of the gateway's OpenAPI document, with default options and without a patch. */
import { cpSync, globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describeApi } from "../../../gateway/http/routes.ts";
import { copyDependencies } from "../../../testkit/programs/maven.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { cached, repository, runTool } from "../../../testkit/programs/source.ts";

export type Command = readonly [program: string, ...args: string[]];

export const openApiText = await describeApi();
/** These JVMs end before an optimising compiler has paid off. */
export const quickJvm = "-XX:TieredStopAtLevel=1";

const here = (path: string) => join(import.meta.dirname, path);

/** Returns the contents of the files that match, as the key of a cache. */
export const readSources = (...patterns: string[]): string[] =>
  globSync(patterns)
    .toSorted()
    .map((file) => readFileSync(file, "utf8"));

/** Returns a folder with `openapi.json` and what `build` has made of it. Only new inputs make it build again. */
export function buildFromDocument(name: string, inputs: unknown, build: (folder: string) => void): string {
  return cached(name, [openApiText, inputs, readSources(import.meta.filename)], (folder) => {
    writeFileSync(join(folder, "openapi.json"), openApiText);
    build(folder);
  });
}

function generate(cwd: string, ...options: readonly string[]): void {
  const generator = [quickJvm, "-cp", install("openapi-generator"), "org.openapitools.codegen.OpenAPIGenerator"];
  runTool("java", [...generator, "generate", "-i", "openapi.json", ...options], { cwd });
}

function buildJava(library: "okhttp-gson" | "native"): Command {
  const pem = join(repository, "examples/bank-java/src/main/java/bank/Pem.java");
  const sources = [here("java/Driver.java"), here(`java/${library}/Library.java`), pem];
  const libraries = "target/dependency/*";
  const inputs = [install("openapi-generator"), readSources(...sources)];
  const folder = buildFromDocument(`client-${library}`, inputs, (cwd) => {
    generate(cwd, "-g", "java", "--library", library);
    runTool("mvn", ["--batch-mode", copyDependencies, "-DincludeScope=compile"], {
      cwd,
      env: { MAVEN_OPTS: quickJvm },
    });
    const options = [`-J${quickJvm}`, "-parameters", "-encoding", "UTF-8", "-cp", libraries, "-d", "classes"];
    runTool("javac", [...options, ...globSync("src/main/**/*.java", { cwd }), ...sources], { cwd });
  });
  return ["java", quickJvm, "-cp", `${folder}/classes:${folder}/${libraries}`, "Driver"];
}

function buildPython(): Command {
  const folder = buildFromDocument("client-python", install("openapi-generator"), (cwd) =>
    generate(cwd, "-g", "python"),
  );
  return ["env", `PYTHONPATH=${folder}`, install("python-client-libraries"), here("python/driver.py")];
}

function buildGo(): Command {
  const generator = install("oapi-codegen");
  const folder = buildFromDocument("client-go", [generator, readSources(here("go/*"))], (cwd) => {
    cpSync(here("go"), cwd, { recursive: true });
    mkdirSync(join(cwd, "api"));
    runTool(generator, ["-package", "api", "-generate", "types,client", "-o", "api/api.go", "openapi.json"], { cwd });
    runTool("go", ["build", "-trimpath", "-buildvcs=false", "-o", "driver"], { cwd, env: { CGO_ENABLED: "0" } });
  });
  return [join(folder, "driver")];
}

/** Each returns the command of a client's driver. A build blocks, so call it before starting a swarm. */
export const builds = {
  "Java okhttp-gson": () => buildJava("okhttp-gson"),
  "Java native": () => buildJava("native"),
  Python: buildPython,
  Go: buildGo,
} satisfies Record<string, () => Command>;
