/**
 * Third-party clients settle a payment over mutual TLS, knowing only the published `.proto`.
 * It needs micromamba, Maven and a JDK, with which it installs the clients.
 */
import { spawn } from "node:child_process";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { beforeAll, expect } from "vitest";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { paymentFile } from "../../../testkit/bank/payments.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { scenario, useSwarm } from "../../../testkit/scenario.ts";
import { frankfurt, stockholm } from "../../../testkit/swarm/manifests.ts";
import { root } from "../../../tools/image/bundle.ts";

const proto = join(root, "protocol/proto/gateway/v1/gateway.proto");
const settled = /<GrpSts>ACSC<\/GrpSts>/;

const shared = useSwarm("quickstart", { archive: null }, { ownCertificates: true });
let directory: string;
let address: string;
let grpcurl: string;
beforeAll(async () => {
  grpcurl = install("grpcurl");
  const swarm = await shared();
  directory = swarm.directory;
  address = `localhost:${swarm.gateway(0).port("grpc")}`;
  for (const file of ["ca.crt", "tls.crt", "tls.key"])
    cpSync(join(directory, "tls", frankfurt, file), join(directory, file.replace("tls", "bank")));
  cpSync(proto, join(directory, "gateway.proto"));
});

async function run(program: string, args: readonly string[], input?: string): Promise<string> {
  const { code, stdout, stderr } = await runProcess(program, args, { cwd: directory, timeout: 600_000 }, input);
  if (code !== 0)
    throw new Error(`${program} ${code === -1 ? "is not installed, or hangs" : "failed"}\n${stdout}${stderr}`);
  return stdout;
}

async function expectToSettle(program: string, ...args: readonly string[]): Promise<void> {
  const { xml, uetrs, messageId } = paymentFile(frankfurt, stockholm);
  const pay = (document: string) => {
    writeFileSync(join(directory, "payment.xml"), document);
    return run(program, [...args, address, "payment.xml", ...uetrs]);
  };
  await expect(pay("<")).rejects.toThrow("OUTCOME_DECLINED");
  const output = await pay(xml);
  const copy = xml.replace(`<MsgId>${messageId}`, `<MsgId>2-${messageId.slice(2)}`);
  await expect(pay(copy)).rejects.toThrow(/OUTCOME_REJECTED.*<Cd>DU03</s);
  for (const expected of [/^OUTCOME_ACCEPTED\n/, ...uetrs, settled]) expect(output).toMatch(expected);
}

scenario("grpc-js settles a payment", async () => {
  cpSync(join(import.meta.dirname, "node"), join(directory, "node"), { recursive: true });
  await run("npm", ["ci", "--prefix", "node", "--ignore-scripts", "--no-audit"]);
  await expectToSettle(process.execPath, "node/pay.mjs");
});

scenario("grpc-java settles a payment", async () => {
  cpSync(join(import.meta.dirname, "java"), join(directory, "java"), { recursive: true });
  cpSync(proto, join(directory, "java/src/main/proto/gateway.proto"));
  await run("mvn", ["--batch-mode", "--quiet", "--file", "java", "compile", "dependency:copy-dependencies"]);
  await expectToSettle("java", "-cp", "java/target/classes:java/target/dependency/*", "Pay");
});

scenario("grpcurl settles a payment after a bad document, and gets UNAVAILABLE when the gateway stops", async () => {
  const options = "-proto gateway.proto -cacert ca.crt -cert bank.crt -key bank.key".split(" ");
  const call = (method: string, data: string) => [
    ...options,
    "-d",
    data,
    address,
    `gateway.v1.DocumentService/${method}`,
  ];
  const { xml, messageId } = paymentFile(frankfurt, stockholm);
  const requests = ["<", xml].map((one) =>
    JSON.stringify({ documents: [{ xml: Buffer.from(one).toString("base64") }] }),
  );
  const results = await run(grpcurl, call("SubmitDocuments", "@"), requests.join("\n"));
  expect(results.match(/OUTCOME_\w+/g)).toEqual(["OUTCOME_DECLINED", "OUTCOME_ACCEPTED"]);

  const watch = spawn(grpcurl, call("WatchFeed", '{"feed":"FEED_REPORTS"}'), { cwd: directory, timeout: 120_000 });
  const errors = text(watch.stderr);
  let report = "";
  for await (const line of createInterface(watch.stdout)) {
    report = Buffer.from(/"xml": "(.*)"/.exec(line)?.[1] ?? "", "base64").toString();
    if (report.includes(messageId)) break;
  }
  await (await shared()).gateway(0).kill("SIGTERM");
  expect(report).toMatch(settled);
  expect(await errors).toMatch(/Unavailable\s+Message: this gateway is stopping/);
});
