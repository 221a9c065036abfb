/** Generates the sample bank's types from the gateway's OpenAPI document (docs/decisions/gateway.md). */
import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { tmpdir } from "node:os";

/** Not dependencies: the generator needs the compiler API, which the repository's TypeScript 7 lacks. */
const packages = ["openapi-typescript@7.13.0", "typescript@5.9.3"];

/** Returns the first line of the types, by which they are found to be current without running the generator. */
export const apiTypesHeader = (document: string): string =>
  `// Made by \`npm run generate\` with ${packages[0]} from the document with SHA-256 ${hash("sha256", document)}.\n`;

/** Downloads the generator on first use. Throws if it fails. */
export function generateApiTypes(document: string): string {
  const install = ["--yes", "--ignore-scripts", ...packages.map((name) => `--package=${name}`)];
  const options = { cwd: tmpdir(), input: document, encoding: "utf8" } as const;
  return apiTypesHeader(document) + execFileSync("npm", ["exec", ...install, "--", "openapi-typescript"], options);
}
