/** Each client of a gateway in a bank's network: through the proxy with the private authority, and without that. */

import { copyFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test, vi } from "vitest";
import { createKeyring } from "../lib/keys/keyring.ts";
import { Sightings } from "../lib/service/certificate-deadlines.ts";
import { listenLocally } from "../lib/testing/free-port.ts";
import { temporaryFolder } from "../lib/testing/temporary-folder.ts";
import { startExport } from "../lib/tracing/exporter.ts";
import { startCollector } from "../testkit/servers/otlp.ts";
import { startPodInBank } from "../testkit/servers/pod-in-bank.ts";
import { eventually } from "../testkit/wait.ts";
import { postWebhook } from "./delivery/webhooks/post.ts";
import { download } from "./revocation/download.ts";
import type { ScreeningConfig } from "./runtime/config.ts";
import { connectService } from "./screening/connection.ts";
import { WEBHOOK_SECRET } from "./testing/harness.ts";
import { serveList } from "./testing/openssl-authority.ts";

const roles = { signer: { accounts: ["bank:gateway"] }, other: { accounts: ["bank:validator"] } };
const unknownAuthority = (host: string) =>
  expect.stringContaining(`the certificate of ${host}.bank.example is from an unknown authority`);

const start = () => startPodInBank({ directory: temporaryFolder(), account: "gateway", roles });

async function startEcho(): Promise<number> {
  const server = createServer(async (request, response) => response.end(await text(request)));
  onTestFinished(() => server.close().closeAllConnections());
  return listenLocally(server);
}

test("a webhook", async () => {
  const { network, apply, write } = await start();
  const url = await network.publish("hooks.bank.example", await startEcho());
  const message = { id: "1", headers: {}, body: [Buffer.from("{"), Buffer.from("}")] };
  const [sightings, server] = [new Sightings(), { kind: "webhook-server", party: "A", name: "hooks" } as const];
  const onAnswer = (socket: object) => sightings.noteServer(server, socket, Date.now());
  const post = () =>
    postWebhook({ url, secretFile: write("secret", WEBHOOK_SECRET), onAnswer }, message, AbortSignal.any([]), 2);
  apply({ authorityFiles: [] });
  // The bank learns the code, and only the log names the swarm's settings.
  expect(await post()).toMatchObject({ reason: "UNABLE_TO_VERIFY_LEAF_SIGNATURE", cause: unknownAuthority("hooks") });
  apply();
  expect(await post()).toMatchObject({ kind: "answered", body: Buffer.from("{}") });
  expect(network.proxy.tunnels).toContain("hooks.bank.example:443");
  expect(sightings.list(Date.now())).toMatchObject([
    { ...server, until: expect.toSatisfy((until) => until > Date.now()) },
  ]);
});

test("a revocation list", async () => {
  const { network, apply } = await start();
  const url = await network.publish("pki.bank.example", (await serveList(Buffer.from("list"))).port);
  apply({ authorityFiles: [] });
  expect(await download(url, AbortSignal.any([]))).toMatchObject({ reason: unknownAuthority("pki") });
  apply();
  expect(await download(url, AbortSignal.any([]))).toEqual(Buffer.from("list"));
  expect(network.proxy.tunnels).toContain("pki.bank.example:443");
});

test("a screening service, for which only the authority in its own Secret vouches", async () => {
  const { network, apply, settings } = await start();
  const url = await network.publish("screening.bank.example", await startEcho());
  const service = connectService({ url, deadlineMs: 30_000 } as ScreeningConfig);
  onTestFinished(service.close);
  apply();
  expect(await service.post("{}")).toMatchObject({ failure: unknownAuthority("screening") });
  const secretFolder = temporaryFolder();
  copyFileSync(settings.authorityFiles![0]!, join(secretFolder, "ca.crt"));
  const trusting = connectService({ url, secretFolder, deadlineMs: 30_000 } as ScreeningConfig);
  onTestFinished(trusting.close);
  expect(await trusting.post("{}")).toEqual({ body: "{}" });
  expect(network.proxy.tunnels).toContain("screening.bank.example:443");
});

test("a receiver of traces", async () => {
  const { network, apply } = await start();
  await using collector = await startCollector();
  const url = await network.publish("traces.bank.example", Number(new URL(collector.url).port));
  vi.stubEnv("OTEL_EXPORTER_OTLP_ENDPOINT", url);
  const failures: string[] = [];
  async function trace(name: string): Promise<void> {
    const service = { name: "gateway", instance: "0", onFailure: (reason: string) => void failures.push(reason) };
    const spans = await startExport({ OTEL_EXPORTER_OTLP_ENDPOINT: url }, service);
    spans?.start(name, undefined).end();
    await spans?.close();
  }
  apply({ authorityFiles: [] });
  await trace("lost");
  await eventually(() => expect(failures).toEqual([unknownAuthority("traces")]));
  apply();
  await trace("sent");
  await eventually(() => expect(collector.spans.map(({ name }) => name)).toEqual(["sent"]));
  expect(network.proxy.tunnels).toContain("traces.bank.example:443");
});

test("a key in KMS, which only its role can use", async () => {
  const { network, apply, settings } = await start();
  const arn = network.createKey("signer");
  async function signAs(role: string, changes: object = {}) {
    apply({ kms: { ...settings.kms, roleArn: network.roleArn(role) }, ...changes });
    const keyring = createKeyring();
    onTestFinished(keyring.close);
    const opened = await keyring.openArgument(arn);
    return opened.kind === "failed" ? opened : opened.signer.sign(Buffer.from("pay"));
  }
  expect(await signAs("signer", { authorityFiles: [] })).toMatchObject({ reason: unknownAuthority("sts") });
  expect(await signAs("other")).toMatchObject({
    reason: expect.stringContaining(
      `refuses the role ${network.roleArn("other")} to system:serviceaccount:bank:gateway`,
    ),
  });
  expect(await signAs("signer")).toMatchObject({ kind: "signed" });
  expect(network.proxy.tunnels).toContain("kms.bank.example:443");
}, 60_000);
