import { expect, test } from "vitest";
import { decodeGossip } from "../../protocol/codec/gossip.ts";
import { publicKeysOf } from "./testing/governance-transactions.ts";
import { asOperator, separateSites } from "./testing/named-keys.ts";
import { startSwarm } from "./testing/swarm.ts";

test("a site that votes but never proposes stays demoted when it replaces its seat by one of another name", async () => {
  const options = { powers: [12, 12, 12, 12], sites: separateSites, learners: 1, parameters: { idleInterval: 50 } };
  const swarm = await startSwarm({ seed: 1, ...options });
  const mute = swarm.nodes.slice(3).map(({ name }) => name);
  swarm.network.tap((from, _, bytes) => {
    const message = mute.includes(from) ? decodeGossip(bytes) : undefined;
    return message?.kind === "ok" && message.value.kind === "proposal" ? undefined : bytes;
  });
  const demoted = () => swarm.status(0).standings.flatMap(({ id, demoted }) => (demoted ? id : []));
  await swarm.until(() => demoted().length > 0, 120_000);
  expect(demoted()).toEqual(["seat-3"]);

  const keys = publicKeysOf(swarm.signersOf(4), { site: "site-3", seat: "site-3-b" });
  const members = [{ id: "site-3-b", power: 12, region: "eu-north", ...keys }];
  const { epoch } = swarm.status(0);
  const { bytes } = asOperator(
    swarm.chain.chainId,
    3,
    { kind: "set-seats", site: "site-3", members, remove: ["seat-3"] },
    epoch,
  );
  expect(await swarm.driver(0).services.submitGovernance(bytes)).toMatchObject({ kind: "accepted" });
  await swarm.until(() => swarm.status(0).epoch > epoch, 20_000);
  expect(demoted()).toEqual(["site-3-b"]);
});
