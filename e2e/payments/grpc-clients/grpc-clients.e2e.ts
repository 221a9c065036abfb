/**
 * `npm run e2e:grpc-clients`: third-party clients settle a payment over mutual TLS, knowing only the published `.proto`.
 * It needs micromamba, Maven and a JDK, with which it installs the clients.
 */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { beforeAll, expect } from "vitest";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { install } from "../../../testkit/programs.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { root } from "../../../tools/image/bundle.ts";
import { type Swarm, startSwarm } from "../../faults/attacks/mtls-swarm-fixture.ts";

const proto = join(root, "protocol/proto/gateway/v1/gateway.proto");
const settled = /<GrpSts>ACSC<\/GrpSts>/;

const directory = useLogDirectory("grpc-clients-");
const defer = useCleanup();
let swarm: Swarm;
let address: string;
beforeAll(async () => {
  swarm = await startSwarm(directory, 24_460, ["delegate"]);
  defer(() => swarm.close());
  const { gateway, certificates } = swarm.target;
  address = `127.0.0.1:${gateway.grpc}`;
  writeFileSync(join(directory, "bank.crt"), certificates.payer.cert);
  writeFileSync(join(directory, "bank.key"), certificates.payer.key);
  cpSync(proto, join(directory, "gateway.proto"));
});

async function run(program: string, args: readonly string[], input?: string): Promise<string> {
  const { code, stdout, stderr } = await runProcess(program, args, { cwd: directory, timeout: 600_000 }, input);
  if (code !== 0)
    throw new Error(`${program} ${code === -1 ? "is not installed, or hangs" : "failed"}\n${stdout}${stderr}`);
  return stdout;
}

function writePayment(messageId: string) {
  const [uetr, now, file] = [randomUUID(), new Date().toISOString(), `${messageId}.xml`];
  const payments = [{ uetr, transactionId: messageId, date: now.slice(0, 10) }];
  const xml = writeFile({ messageId, creationTime: now, payments });
  writeFileSync(join(directory, file), xml);
  return { uetr, file, xml };
}

async function expectToSettle(name: string, program: string, ...args: readonly string[]): Promise<void> {
  const { file, uetr } = writePayment(name);
  const output = await run(program, [...args, address, file, uetr]);
  for (const expected of [/^OUTCOME_ACCEPTED\n/, uetr, settled]) expect(output).toMatch(expected);
}

scenario("grpc-js settles a payment", async () => {
  cpSync(join(import.meta.dirname, "node"), join(directory, "node"), { recursive: true });
  await run("npm", ["ci", "--prefix", "node", "--ignore-scripts", "--no-audit"]);
  await expectToSettle("NODE", process.execPath, "node/pay.mjs");
});

scenario("grpc-java settles a payment", async () => {
  cpSync(join(import.meta.dirname, "java"), join(directory, "java"), { recursive: true });
  cpSync(proto, join(directory, "java/src/main/proto/gateway.proto"));
  await run("mvn", ["--batch-mode", "--quiet", "--file", "java", "compile", "dependency:copy-dependencies"]);
  await expectToSettle("JAVA", "java", "-cp", "java/target/classes:java/target/dependency/*", "Pay");
});

scenario("grpcurl settles a payment after a bad document, and gets UNAVAILABLE when the gateway stops", async () => {
  const grpcurl = install("grpcurl");
  const options = "-proto gateway.proto -cacert ca.crt -cert bank.crt -key bank.key".split(" ");
  const call = (method: string, data: string) => [
    ...options,
    "-d",
    data,
    address,
    `gateway.v1.DocumentService/${method}`,
  ];
  const { uetr, xml } = writePayment("GRPCURL");
  const requests = ["<", xml].map((one) =>
    JSON.stringify({ documents: [{ xml: Buffer.from(one).toString("base64") }] }),
  );
  const results = await run(grpcurl, call("SubmitDocuments", "@"), requests.join("\n"));
  expect(results.match(/OUTCOME_\w+/g)).toEqual(["OUTCOME_REJECTED", "OUTCOME_ACCEPTED"]);

  const watch = spawn(grpcurl, call("WatchFeed", '{"feed":"FEED_REPORTS"}'), { cwd: directory, timeout: 120_000 });
  const errors = text(watch.stderr);
  let report = "";
  for await (const line of createInterface(watch.stdout)) {
    report = Buffer.from(/"xml": "(.*)"/.exec(line)?.[1] ?? "", "base64").toString();
    if (report.includes(uetr)) break;
  }
  await swarm.gateways[0]!.kill("SIGTERM");
  expect(report).toMatch(settled);
  expect(await errors).toMatch(/Unavailable\s+Message: this gateway is stopping/);
});
