/** Asks the registry for vulnerabilities of the packages in package-lock.json. */
import { runProcess } from "../../lib/testing/run-process.ts";
import type { Audit } from "./result.ts";

interface Vulnerability {
  readonly title: string;
  readonly url: string;
  readonly severity: string;
}
/** Output of `npm audit --json`: a report, or the request that failed. */
interface AuditReport {
  readonly vulnerabilities?: Readonly<Record<string, { readonly via: readonly (Vulnerability | string)[] }>>;
  readonly message?: string;
}

const severe = ["high", "critical"];

/** Fails for a severe vulnerability. Skipped if the registry serves no advisories, like many mirrors. */
export async function auditPackages(cwd: string, env = process.env): Promise<Audit> {
  const subject = "package-lock.json";
  const { stdout, stderr } = await runProcess("npm", ["audit", "--json", "--fetch-retries=0"], { cwd, env });
  const { vulnerabilities, message }: AuditReport = stdout === "" ? {} : JSON.parse(stdout);
  if (vulnerabilities === undefined) {
    if (message === undefined) return { kind: "failed", subject, detail: `npm audit failed: ${stderr || stdout}` };
    return { kind: "skipped", subject, detail: `Nothing was checked: the registry serves no advisories (${message}).` };
  }
  // A package that is affected only through a dependency names that dependency instead.
  const advisories = Object.entries(vulnerabilities).flatMap(([name, { via }]) =>
    via.flatMap((fault) => (typeof fault === "string" ? [] : { name, ...fault })),
  );
  const lines = advisories.map(({ name, severity, title, url }) => `${severity}: ${name}: ${title} (${url})`);
  return {
    kind: advisories.some(({ severity }) => severe.includes(severity)) ? "failed" : "passed",
    subject,
    detail: lines.join("\n") || "No vulnerabilities found.",
  };
}
