import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ed25519Signer, verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { parseRecovery } from "../../protocol/checkpoint/recovery-statement.ts";
import { checkRecoveryStatement } from "../../protocol/ledger/disaster-recovery.ts";
import { type Cluster, createCluster } from "../testing/api-server-fixture.ts";
import { condition } from "../testing/swarm-status-fixture.ts";

const checkpoints = "validatorswarm.io/v1alpha1/swarmcheckpoints";
const seeds = ["11".repeat(32), "22".repeat(32)];
const keys = seeds.map((seed) => Buffer.from(ed25519Signer(Buffer.from(seed, "hex")).publicKey).toString("hex"));

let cluster: Cluster;
const file = (name: string) => join(cluster.home.path, name);
beforeEach(async () => {
  cluster = await createCluster();
  for (const [name, status] of Object.entries({ good: "True", bad: "False" } as const))
    cluster.put(checkpoints, name, {
      spec: { swarm: "lost" },
      status: {
        chainId: "ab".repeat(32),
        height: 12_000_000,
        stateRoot: "cd".repeat(32),
        conditions: [condition("Verified", status, "Restored", "It was.")],
      },
    });
  for (const [index, seed] of seeds.entries()) writeFileSync(file(`${index}.hex`), `${seed}\n`);
});
afterEach(() => cluster[Symbol.asyncDispose]());

test("two of a governance set sign one after the other, and the statement holds", async () => {
  const first = await cluster.run(["sign-recovery", "good", "--for", "again", "--sign", `0:${file("0.hex")}`]);
  expect([first.code, first.err]).toEqual([0, ""]);
  writeFileSync(file("first.json"), first.out);
  const more = ["--settled-height", "12000000", "--recovery", file("first.json")];
  const both = await cluster.run(["sign-recovery", "good", "--for", "again", "--sign", `1:${file("1.hex")}`, ...more]);
  const recovery = parseRecovery(both.out);
  expect(recovery?.statement).toMatchObject({ height: 12_000_000, settledHeight: 12_000_000, chainName: "again" });
  expect(recovery && checkRecoveryStatement(recovery, { keys, threshold: 2 }, verifyEd25519)).toBe("");
  const other = ["--settled-height", "12000001", "--recovery", file("first.json")];
  const none = await cluster.run(["sign-recovery", "good", "--for", "again", "--sign", `1:${file("1.hex")}`, ...other]);
  expect(none).toMatchObject({ code: 2, out: "", err: expect.stringContaining("with settledHeight 12000000") });
});

test("if the swarm exists, a key's position in the governance set is found automatically", async () => {
  const order = keys.toReversed();
  cluster.put("validatorswarm.io/v1alpha1/validatorswarms", "lost", { status: { governance: { keys: order } } });
  const both = await cluster.run(["sign-recovery", "good", "--for", "again", "--sign", file("0.hex"), file("1.hex")]);
  const recovery = parseRecovery(both.out);
  expect(recovery && checkRecoveryStatement(recovery, { keys: order, threshold: 2 }, verifyEd25519)).toBe("");
  writeFileSync(file("outsider.hex"), "33".repeat(32));
  const outsider = await cluster.run(["sign-recovery", "good", "--for", "again", "--sign", file("outsider.hex")]);
  expect(outsider).toMatchObject({ code: 2, out: "" });
  expect(outsider.err).toContain("is none of the 2 that govern the chain");
});

test("refuses an unverified checkpoint, and an invalid key", async () => {
  const sign = (checkpoint: string, key: string) =>
    cluster.run(["sign-recovery", checkpoint, "--for", "again", "--sign", key]);
  expect(await sign("bad", `0:${file("0.hex")}`)).toMatchObject({ code: 4, out: "" });
  expect(await sign("none", `0:${file("0.hex")}`)).toMatchObject({ code: 3, out: "" });
  expect(await sign("good", file("0.hex"))).toMatchObject({ code: 2, out: "" });
  expect(await sign("good", `0:${file("missing")}`)).toMatchObject({ code: 2, out: "" });
});
