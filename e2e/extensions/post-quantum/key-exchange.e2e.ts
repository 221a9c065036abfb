/** Key exchange as clients see it: a server in Node cannot ask which group it got. */
import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { connect } from "node:tls";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { applyKeyExchangePolicy } from "../../../lib/net/key-exchange.ts";
import { issueCertificate, makeAuthority } from "../../../lib/testing/certificates.ts";
import { type Swarm, startSwarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";
import { addressOf, peerEvent, startClassicalPeer, startHost, stopAll } from "../../../validator/network/testing.ts";

afterEach(stopAll);

/** Returns the negotiated group, or "refused". */
async function negotiate({ tls }: Swarm, port: number, ecdhCurve: string): Promise<unknown> {
  const socket = connect({ host: "127.0.0.1", servername: "localhost", port, ...tls, ecdhCurve });
  const group = () => Reflect.get(socket.getEphemeralKeyInfo()!, "name");
  return once(socket, "secureConnect")
    .then(group, () => "refused")
    .finally(() => socket.destroy());
}

test.each([
  [undefined, "X25519"],
  ["RequireHybrid", "refused"],
])("a gateway with the policy %s uses a hybrid if it can; a classical client gets: %s", async (policy, classical) => {
  await using swarm = await startSwarm("quickstart", { tls: { keyExchange: policy }, archive: null });
  const gateway = swarm.gateway(0);
  for (const port of [gateway.port("clients"), gateway.port("grpc")]) {
    expect(await negotiate(swarm, port, "X25519:X25519MLKEM768")).toBe("X25519MLKEM768");
    expect(await negotiate(swarm, port, "P-256:SecP256r1MLKEM768")).toBe("SecP256r1MLKEM768");
    expect(await negotiate(swarm, port, "X25519")).toBe(classical);
  }
  if (policy) await eventually(() => expect(gateway.logs().join()).toContain("enable X25519MLKEM768"));
});

test.each(["TLSv1.2", "TLSv1.3"] as const)("RequireHybrid refuses a classical %s webhook", async (maxVersion) => {
  const issued = await issueCertificate(await makeAuthority(), "CN=webhook");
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
  const dialErrors = () => validator.dialErrors?.(classical.address.peer);
  await eventually(() => expect(dialErrors()).toMatchObject([{ reason: "NoHybridKeyExchange" }]));
});
