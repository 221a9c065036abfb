/** The audit with the real govulncheck, against a database on this machine. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { runProcess } from "../../lib/testing/run-process.ts";
import { commitSources, copySources } from "../../testkit/docs/clean-checkout.ts";
import { auditGoModule } from "../../tools/audit/go.ts";
import { noAdvisories, serveAdvisories } from "../../tools/audit/testing/advisories.ts";

const root = join(import.meta.dirname, "../..");

/** An invented advisory for a package that the verifier calls. */
const entry = { id: "GO-0000-0001", modified: "2026-01-01T00:00:00Z" };
const circl = "github.com/cloudflare/circl";
const affected = {
  package: { name: circl, ecosystem: "Go" },
  ranges: [{ type: "SEMVER", events: [{ introduced: "0" }] }],
  ecosystem_specific: { imports: [{ path: `${circl}/ecc/bls12381` }] },
};
const oneAdvisory = {
  ...noAdvisories,
  "/index/modules.json.gz": [{ path: circl, vulns: [entry] }],
  [`/ID/${entry.id}.json.gz`]: { ...entry, affected: [affected], database_specific: { url: "https://example.org/1" } },
};

test.each([
  ["no advisory", "passed", noAdvisories, "No vulnerabilities found"],
  ["an advisory", "failed", oneAdvisory, entry.id],
  ["no database", "skipped", {}, "Nothing was checked"],
])("with %s the audit of Go code is reported as %s", async (_, kind, answers, detail) => {
  await using database = await serveAdvisories(answers);
  const audit = await auditGoModule(root, "testkit/verifier", { ...process.env, ...database.env });
  expect(audit).toMatchObject({ kind, detail: expect.stringContaining(detail) });
});

test("an audit that can check nothing reports skips, and a release refuses them", async () => {
  await using nothing = await serveAdvisories({});
  const clone = { cwd: copySources(), env: { ...process.env, ...nothing.env } };
  commitSources(clone.cwd);
  const audit = await runProcess(process.execPath, ["tools/audit/main.ts"], clone);
  expect(audit).toMatchObject({ code: 77, stdout: expect.stringContaining("0 passed, 0 failed, 3 skipped") });
  const release = await runProcess("npm", ["run", "release"], clone);
  expect(release).toMatchObject({ code: 1, stderr: expect.stringContaining("skipped: netting/prover/go.mod") });
  expect(existsSync(join(clone.cwd, "dist"))).toBe(false);
});
