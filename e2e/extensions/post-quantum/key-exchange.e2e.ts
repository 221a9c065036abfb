/** Key exchange as clients see it: a server in Node cannot ask which group it got. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { connect } from "node:tls";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { applyKeyExchangePolicy, keyExchangeVariable } from "../../../lib/net/key-exchange.ts";
import { issueCertificate, makeAuthority } from "../../../lib/testing/certificates.ts";
import { useLogDirectory } from "../../../testkit/scenario.ts";
import { addressOf, peerEvent, startClassicalPeer, startHost, stopAll } from "../../../validator/network/testing.ts";

const directory = useLogDirectory("key-exchange-");
const root = await makeAuthority();
const issued = await issueCertificate(root, "CN=QSWADEFFXXX");
const patience = { timeout: 60_000 };
afterEach(stopAll);

async function startGateway(policy: string | undefined) {
  const folder = mkdtempSync(join(directory, "gateway-"));
  const save = (name: string, content: string) => {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
  const tls = { cert: save("cert", issued.cert), key: save("key", issued.key), ca: save("ca", root.cert) };
  const config = {
    listen: { port: 0, grpcPort: 0, tls },
    validators: [{ seat: "down", url: "http://127.0.0.1:1" }],
    institutions: [{ bic: "QSWADEFFXXX", keyFile: save("seed", "ab".repeat(32)) }],
    dataDir: join(folder, "data"),
  };
  const args = [
    join(import.meta.dirname, "../../../gateway/main.ts"),
    "--config",
    save("config", JSON.stringify(config)),
  ];
  const child = spawn(process.execPath, args, { env: { ...process.env, [keyExchangeVariable]: policy } });
  onTestFinished(() => void child.kill("SIGKILL"));
  let log = "";
  child.stdout.on("data", (chunk) => {
    log += chunk;
  });
  await expect.poll(() => log, patience).toContain("started");
  return { ports: /"port":(\d+),"grpcPort":(\d+)/.exec(log)!.slice(1).map(Number), log: () => log };
}

/** Returns the negotiated group, or "refused". */
async function negotiate(port: number, ecdhCurve: string): Promise<unknown> {
  const socket = connect({ host: "127.0.0.1", port, ca: root.cert, ...issued, ecdhCurve });
  const group = () => Reflect.get(socket.getEphemeralKeyInfo()!, "name");
  return once(socket, "secureConnect")
    .then(group, () => "refused")
    .finally(() => socket.destroy());
}

test.each([
  [undefined, "X25519"],
  ["RequireHybrid", "refused"],
])("a gateway with the policy %s uses a hybrid if it can; a classical client gets: %s", async (policy, classical) => {
  const { ports, log } = await startGateway(policy);
  for (const port of ports) {
    expect(await negotiate(port, "X25519:X25519MLKEM768")).toBe("X25519MLKEM768");
    expect(await negotiate(port, "P-256:SecP256r1MLKEM768")).toBe("SecP256r1MLKEM768");
    expect(await negotiate(port, "X25519")).toBe(classical);
  }
  if (policy) await expect.poll(log, patience).toContain("enable X25519MLKEM768");
});

test.each(["TLSv1.2", "TLSv1.3"] as const)("RequireHybrid refuses a classical %s webhook", async (maxVersion) => {
  const server = createServer({ ...issued, ecdhCurve: "X25519:P-256", maxVersion });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const failure = () =>
    fetch(`https://127.0.0.1:${(server.address() as AddressInfo).port}`).catch(({ cause }) => cause.code);
  applyKeyExchangePolicy("RequireHybrid");
  expect(await failure()).toMatch(/ALERT_(HANDSHAKE_FAILURE|PROTOCOL_VERSION)/);
  applyKeyExchangePolicy("PreferHybrid");
  // The key exchange has succeeded by then.
  expect(await failure()).toBe("UNABLE_TO_VERIFY_LEAF_SIGNATURE");
});

test("a validator refuses a classical-only member in both directions, and says why", async () => {
  const [validator, hybrid, classical] = [await startHost(), await startHost(), await startClassicalPeer()];
  validator.setPeers([addressOf(hybrid), classical.address]);
  hybrid.setPeers([addressOf(validator)]);
  await peerEvent(validator, hybrid.self, "connected");
  await expect(classical.dial(validator)).rejects.toThrow("handshake failure");
  await expect
    .poll(() => validator.dialErrors?.(classical.address.peer), patience)
    .toMatchObject([{ reason: "NoHybridKeyExchange" }]);
});
