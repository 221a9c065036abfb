/** The OpenAPI document of a real gateway: fuzzed by schemathesis, and read in a browser. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { saveCredentials } from "../../devnet/sites/site.ts";
import { writeStatusRequest } from "../../gateway/testing/instant-fixtures.ts";
import { seed } from "../../lib/testing/property-seed.ts";
import { runProcess } from "../../lib/testing/run-process.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { paymentFile } from "../../testkit/bank/payments.ts";
import { browserTimeoutMs, openBrowser } from "../../testkit/browser.ts";
import { install } from "../../testkit/programs/programs.ts";
import { lazy, scenario, useSwarm } from "../../testkit/scenario.ts";
import { sized } from "../../testkit/size.ts";
import { frankfurt, newYork, stockholm } from "../../testkit/swarm/manifests.ts";
import { eventually } from "../../testkit/wait.ts";

/** Nothing listens there, so New York's payments wait for its desk. */
const screening = { url: "http://127.0.0.1:2/", onOutage: "Hold" };
const shared = useSwarm(
  "quickstart",
  { gateway: { institutions: [{ bic: newYork, screening }] } },
  { people: { [newYork]: { desk: ["screen"] } } },
);

/** Makes some payments, and returns each caller's real values for the parameters by name. */
const knownValues = lazy(async () => {
  const swarm = await shared();
  const bank = swarm.bank(frankfurt);
  const sent = paymentFile(frankfurt, stockholm, { count: 3 });
  const received = paymentFile(stockholm, frankfurt);
  const held = paymentFile(newYork, frankfurt, { count: 8, currency: "USD" });
  const refused = paymentFile(frankfurt, stockholm, { cents: 0 });
  await bank.post(sent.xml);
  await swarm.bank(newYork).post(held.xml);
  await swarm.bank(stockholm).post(received.xml);
  const { cursor } = await bank.entry("feed", received.uetrs[0]!);
  await eventually(async () => expect((await bank.send("/accounts/EUR/report")).body).toContain(received.uetrs[0]));
  const { payments } = await swarm.bank(newYork).get("/pending");
  const files = [sent, received, held, refused, paymentFile(frankfurt, stockholm)];
  const values = {
    bic: [frankfurt],
    currency: ["EUR", "USD"],
    from: ["0", cursor, `${cursor}.1-0`, `${cursor}000`, "00000000-1"],
    messageId: files.map(({ messageId }) => messageId),
    uetr: files.map(({ uetrs }) => uetrs[0]),
    id: payments.map(({ pendingId }: { pendingId: string }) => pendingId),
    documents: files.flatMap(({ xml, messageId }) => [xml, writeStatusRequest({ messageId })]),
  };
  // A desk sees only its own bank's payments.
  return { bank: values, desk: { ...values, messageId: [held.messageId], uetr: held.uetrs } };
});

const checks = [
  "not_a_server_error",
  "status_code_conformance",
  "content_type_conformance",
  "response_headers_conformance",
  "response_schema_conformance",
];

/** Returns the operation and status of each response. */
async function fuzz(caller: "bank" | "desk"): Promise<readonly string[]> {
  const packages = install("schemathesis");
  const swarm = await shared();
  const cwd = temporaryFolder();
  writeFileSync(join(cwd, "known.json"), JSON.stringify((await knownValues())[caller]));
  const { ca, cert, key } = saveCredentials(
    cwd,
    caller === "bank" ? swarm.site.gateway().tls : await swarm.issue("CN=desk"),
  );
  const args = [
    ...["run", `${swarm.gateway(0).url}/openapi.json`, `--checks=${checks}`, "--continue-on-failure", "--workers=3"],
    ...[`--tls-verify=${ca}`, `--request-cert=${cert}`, `--request-cert-key=${key}`, "--request-timeout=60"],
    ...(caller === "bank" ? ["--exclude-tag=Desk", "--exclude-tag=Approvals"] : ["--include-tag=Desk"]),
    `--header=x-institution:${caller === "bank" ? frankfurt : newYork}`,
    ...[`--seed=${seed}`, `--max-examples=${sized({ usual: 30, long: 300 })}`, "--suppress-health-check=too_slow"],
  ];
  const env = {
    PATH: process.env["PATH"],
    PYTHONPATH: packages,
    PYTHONPYCACHEPREFIX: join(packages, "compiled"),
    SCHEMATHESIS_HOOKS: join(import.meta.dirname, "schemathesis_hooks.py"),
  };
  const { code, stdout, stderr } = await runProcess(join(packages, "bin/schemathesis"), args, { cwd, env });
  expect(code, stdout + stderr).toBe(0);
  return readFileSync(join(cwd, "seen.txt"), "utf8").trim().split("\n");
}

const mustMeet = {
  bank: [
    ...["submitFile 200", "submitFile 400", "submitFile 422"],
    ...["getFileStatus 200", "getPaymentStatus 200", "findPayments 200", "getIntradayReport 200"],
    ...["readFeed 200 with entries", "readReports 200 with entries", "readFeed 400", "readFeed 410"],
    ...["readRequests 200", "readNetting 200"],
  ],
  desk: ["listHolds 200", "listVerdicts 200", "getScreenedParticipants 200"],
};

for (const caller of ["bank", "desk"] as const)
  scenario(`schemathesis, as a ${caller}, finds no server error and no response outside its schema`, async () => {
    const seen = await fuzz(caller);
    expect(mustMeet[caller].filter((response) => !seen.includes(response))).toEqual([]);
    return `${seen.length} responses of ${new Set(seen).size} kinds`;
  });

scenario("the reference page shows every operation, and can make no request as its reader", async () => {
  await using browser = await openBrowser();
  const swarm = await shared();
  const { url } = swarm.gateway(0);
  const { paths } = await swarm.bank(frankfurt).get("/openapi.json");
  const clientCertificates = [{ origin: url, certPath: swarm.tlsFiles.cert, keyPath: swarm.tlsFiles.key }];
  const page = await browser.newPage({ ignoreHTTPSErrors: true, clientCertificates });
  const errors: unknown[] = [];
  page.setDefaultTimeout(browserTimeoutMs);
  page.on("pageerror", (error) => errors.push(error));
  await page.goto(`${url}/docs`);
  for (const path of Object.keys(paths)) await page.getByText(path, { exact: true }).first().waitFor();
  await page.screenshot({ path: join(import.meta.dirname, "../output/api-reference.png") });
  expect(errors).toEqual([]);
  await expect(page.evaluate((own) => fetch(own, { mode: "no-cors" }), `${url}/healthz`)).rejects.toThrow(
    "Failed to fetch",
  );
});
