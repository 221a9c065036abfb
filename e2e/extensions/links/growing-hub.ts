/**
 * A hub grows from two shards to three while banks pay. Frankfurt moves from p1 to p3, Stockholm stays in p1, New York
 * pays in p2, and Singapore at the hub. Each file that imports these steps runs them on a hub of its own.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { writeDecision, writeHeld } from "../../../gateway/testing/instant-fixtures.ts";
import { configMaps } from "../../../operator/kube/kinds.ts";
import { anchorName } from "../../../operator/objects/names.ts";
import { euros } from "../../../testkit/bank/own-books.ts";
import { lazy, scenario, step, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { startObjectStore } from "../../../testkit/servers/s3.ts";
import { startShards } from "../../../testkit/shards.ts";
import { bucketOf, storeCredentials } from "../../../testkit/swarm/checkpoints.ts";
import { governorSeed } from "../../../testkit/swarm/governance.ts";
import { frankfurt, newYork, singapore, stockholm } from "../../../testkit/swarm/manifests.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { eventually } from "../../../testkit/wait.ts";
import { banks, disguisesOf, gateways, Market, openingBalance, returnOf, transfer } from "./market.ts";

export const homes: Record<string, string> = {
  [frankfurt]: "p1",
  [newYork]: "p2",
  [singapore]: "hub",
  [stockholm]: "p1",
};
export const shards = ["p1", "p2", "p3"];
const small = {
  faultModel: "Crash",
  consensus: { advanced: { idleInterval: 2_000 } },
  checkpoints: { schedule: "0 0 1 1 *", destination: { pvc: {} } },
  disruption: { allowSettlementPause: true },
};
// Another hub restarts a shard's seats one at a time, for which it needs three.
const shard = { ...small, replicas: 3, regions: [{ name: "here", weight: 3 }] };
const genesis = {
  institutions: banks.map((bic) => ({ bic, name: bic, home: homes[bic] })),
  accounts: banks.map((institution) => ({
    institution,
    currency: "EUR",
    balance: euros(openingBalance),
    confirmInstant: institution === newYork,
  })),
};

const directory = useLogDirectory("growth-");
const defer = useCleanup();
function save(name: string, text: string): string {
  writeFileSync(join(directory, name), text, { mode: 0o600 });
  return join(directory, name);
}
export const signed = ["--sign", save("governor.hex", governorSeed), "--timeout", "240"];

export const started = lazy(async () => {
  const ports = await reservePorts();
  defer(ports.release);
  const store = await startObjectStore(join(directory, "store"), ports.base);
  defer(store.close);
  for (const bucket of ["archive", "keys"]) await store.createBucket(bucket, false);
  /** In a bucket, so that a restored chain continues it. */
  function archiveOf(chain: string) {
    const objectStores = ["archive", "keys"].map((name) => ({ name, ...bucketOf(store, name), prefix: `${chain}/` }));
    const destination = { pvc: null, objectStore: "archive" };
    return { objectStores, archive: { destination, keyStore: "keys", intervalSeconds: 2 } };
  }
  const swarms = await startShards(0, {
    hub: { ...small, ...archiveOf("hub"), genesis, replicas: 1, gateway: { replicas: gateways.length } },
    shard,
    directory: join(directory, "cluster"),
    prepare: storeCredentials(store),
    ownCertificates: true,
  });
  defer(swarms.hub.close);
  await Promise.all(["p1", "p2"].map((name) => swarms.add(name, archiveOf(name))));
  for (const name of ["p1", "p2"]) await swarms.open(name);
  const market = new Market((bic) => swarms.chain("hub").bank(bic));
  await market.expectPaidOnce();
  return { swarms, market, archiveOf };
});

/** Runs `swarm`, expects its exit code, and returns its standard output. */
async function run(expected: number, ...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await (await started()).swarms.hub.cli(...words);
  expect(code, `swarm ${words.join(" ")}\n${stderr}${stdout}`).toBe(expected);
  return stdout;
}

/** Runs `swarm link` on the present hub. */
export async function link(expected: number, verb: string, ...words: string[]): Promise<string> {
  return run(expected, "link", verb, (await started()).swarms.chain("hub").name, ...words);
}

export const validatorOf = async (chain: string) => (await started()).swarms.chain(chain).validator(0).settlement;
export const entryAt = async (chain: string, bank: string) =>
  (await (await validatorOf(chain)).getDirectory({})).institutions.find(({ bic }) => bic === bank);

/** What Frankfurt has done in p1, and must not be able to do again. */
const history = lazy(async () => {
  const { market } = await started();
  const sent = await market.pay(transfer({ from: frankfurt, to: newYork, cents: 100_000 }));
  const received = await market.pay(transfer({ from: newYork, to: frankfurt, cents: 100_000 }), 1);
  for (const original of [sent, received]) await market.pay(returnOf(original, 60_000));
  const rejected = transfer({ from: frankfurt, to: stockholm, cents: 1.2 * openingBalance });
  expect(await market.attempt(rejected, 0)).toBe("AM04");
  // From now on, only its finality keeps the rejected file from settling.
  await market.pay(transfer({ from: stockholm, to: frankfurt, cents: openingBalance / 2 }));
  return { sent, received, rejected };
});

export async function expectNoDuplicates(): Promise<void> {
  const { market } = await started();
  const { sent } = await history();
  for (const gateway of gateways)
    for (const copy of disguisesOf(sent)) expect(await market.attempt(copy, gateway), copy.xml).toBe("DU03");
}

/** Returns the answers to the rejected file, and to returns of a cent more than is left of the two originals. */
export async function tryForbidden(left: number): Promise<string[]> {
  const { market } = await started();
  const { sent, received, rejected } = await history();
  const answers = [];
  for (const gateway of gateways)
    for (const payment of [rejected, returnOf(sent, left + 1), returnOf(received, left + 1)])
      answers.push(await market.attempt(payment, gateway));
  return answers;
}
export const forbidden = gateways.flatMap(() => ["AM04", "AM09", "AM09"]);

export const grown = step("a third shard is added while banks pay", async () => {
  const { swarms, market, archiveOf } = await started();
  const file = save("p3.yaml", JSON.stringify(swarms.manifest("p3", archiveOf("p3"))));
  const pids = () => swarms.hub.gateways().map((gateway) => gateway.pid());
  const before = pids();
  const paid = await market.trade(gateways, async () => {
    await Promise.all([history(), link(0, "add", "p3", "--file", file, ...signed)]);
    await swarms.add("p3", archiveOf("p3"));
  });
  await market.expectPaidOnce();
  expect(pids(), "the gateways were not restarted").toEqual(before);
  return `${paid.length} payments meanwhile`;
});

export const moved = step("a bank moves past a stale gateway, with killed and doubled relayers", async () => {
  await grown();
  const { swarms, market } = await started();
  const stale = swarms.hub.gateway(1);
  const pid = stale.pid();
  const late = transfer({ from: frankfurt, to: singapore, cents: 4_200 });
  const copies = disguisesOf((await history()).sent);
  await using _second = await swarms.doubleRelayer("p1");
  async function disturbRelayers(): Promise<void> {
    // Only the second relayer can have brought this.
    await eventually(async () => expect((await entryAt("p1", frankfurt))?.moves).toBeGreaterThan(0));
    await Promise.all([swarms.relayer("p1").release(), ...["p2", "p3"].map((name) => swarms.relayer(name).restart())]);
  }
  const paid = await market.trade([0], async () => {
    await swarms.relayer("p1").hold();
    // Open connections let these files wait in the stopped process, which reads them with its old directory.
    await Promise.all([late, ...copies].map(() => swarms.hub.bank(frankfurt).at(1).get("/accounts")));
    stale.signal("SIGSTOP");
    const answers = Promise.all([late, ...copies].map((payment) => market.attempt(payment, 1)));
    const moving = Promise.all([link(0, "move", frankfurt, "--to", "p3", ...signed), disturbRelayers()]);
    const first = await Promise.race([answers, moving.then(() => "the move")]).finally(() => stale.signal("SIGCONT"));
    expect([first, stale.pid()], "one process has slept through the move").toEqual(["the move", pid]);
    await market.pay(late, 0);
    expect(await answers).toEqual(["ACSC", "DU03", "DU03"]);
  });
  const resent = await market.resendUnanswered();
  await market.expectPaidOnce();
  expect(await swarms.hub.bank(frankfurt).get(`/payments/${late.uetr}`)).toMatchObject({ shard: "p3" });
  return `${paid.length} payments meanwhile, ${resent} resent`;
});

export const returned = step("a final rejection and the totals of returns follow the bank", async () => {
  await moved();
  const { market } = await started();
  const { sent, received } = await history();
  const answers = await tryForbidden(40_000);
  for (const original of [sent, received]) await market.pay(returnOf(original, 30_000), 1);
  expect([answers, await tryForbidden(10_000)]).toEqual([forbidden, forbidden]);
  await market.expectPaidOnce();
});

scenario("a creditor decides an instant payment in another shard, whose proof verifies offline", async () => {
  await moved();
  const { swarms, market } = await started();
  const creditor = swarms.hub.bank(newYork).at(1);
  const instant = transfer({ from: frankfurt, to: newYork, cents: 2_500 }, writeHeld);
  await market.office(frankfurt).send(instant.xml, 0);
  const { messageId, shard } = await creditor.entry("requests", instant.uetr);
  expect([shard, (await creditor.post(writeDecision({ messageId }))).body]).toEqual([
    "p3",
    expect.stringContaining("ACSC"),
  ]);
  await market.pay(instant);
  await market.expectPaidOnce();

  const proof = join(directory, "instant.proof");
  const anchorOf = async (name: string) =>
    save(`${name}.anchor`, await swarms.hub.objects.read(configMaps, anchorName(name), "anchor.json"));
  await run(0, "proof", "fetch", instant.uetr, "--swarm", "p3", "--out", proof);
  expect(await run(0, "proof", "verify", proof, "--anchor", await anchorOf("p3"))).toContain(instant.uetr);
  expect((await swarms.hub.cli("proof", "verify", proof, "--anchor", await anchorOf("hub"))).code).not.toBe(0);
});
