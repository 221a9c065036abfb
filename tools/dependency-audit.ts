/**
 * `npm run audit`: vulnerabilities that the registry reports for packages in package-lock.json. Exits with 1 when one
 * is severe. Many registries answer no such request: then it prints that nothing was checked, and exits with 0.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";

interface Vulnerability {
  readonly title: string;
  readonly url: string;
  readonly severity: string;
}
/** Output of `npm audit --json`: a report, or the request that failed. */
interface AuditReport {
  readonly vulnerabilities?: Readonly<Record<string, { readonly via: readonly (Vulnerability | string)[] }>>;
  readonly uri?: string;
  readonly message?: string;
}

const severe = ["high", "critical"];

const { stdout, stderr } = spawnSync("npm", ["audit", "--json", "--fetch-retries=0"], {
  cwd: join(import.meta.dirname, ".."),
  encoding: "utf8",
  maxBuffer: 64 << 20,
});
const { vulnerabilities, uri, message }: AuditReport = stdout === "" ? {} : JSON.parse(stdout);
if (vulnerabilities !== undefined) {
  // A package that is affected only through a dependency names that dependency instead.
  const advisories = Object.entries(vulnerabilities).flatMap(([name, { via }]) =>
    via.flatMap((fault) => (typeof fault === "string" ? [] : { name, ...fault })),
  );
  for (const { name, severity, title, url } of advisories) console.log(`${severity}: ${name}: ${title} (${url})`);
  console.log(`The registry reports ${advisories.length} vulnerabilities in packages in package-lock.json.`);
  process.exitCode = advisories.some(({ severity }) => severe.includes(severity)) ? 1 : 0;
} else if (uri !== undefined) {
  console.log(`Nothing was checked: the registry serves no advisories (${message}).`);
} else {
  console.error(`npm audit failed: ${stderr || stdout}`);
  process.exitCode = 1;
}
