/**
 * A hub grows from two shards to three while banks pay, and then loses the old home and the hub. Frankfurt moves
 * from p1 to p3, Stockholm stays in p1, New York pays in p2, and Singapore at the hub.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { linkAuditSchema } from "../../../cli/links/json-output-schemas.ts";
import { connectValidator } from "../../../client/connect.ts";
import { writeDecision, writeHeld } from "../../../gateway/testing/instant-fixtures.ts";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { startStopwatch } from "../../../lib/testing/cpu-speed-clock.ts";
import { utcDayOf } from "../../../lib/utc-day.ts";
import { readCheckpointStatus } from "../../../operator/api/swarm-checkpoint.ts";
import { configMaps, swarmCheckpoints } from "../../../operator/kube/kinds.ts";
import { anchorName, exportSubject } from "../../../operator/objects/names.ts";
import { buildPacketMessage, stalePacketCode } from "../../../protocol/codec/link-packet.ts";
import { messageHeaderLength, recordLength } from "../../../protocol/codec/payment-message.ts";
import type { Digest } from "../../../protocol/consensus/types.ts";
import { readPacket } from "../../../protocol/ledger/links/packet.ts";
import { linksSchema } from "../../../protocol/ledger/state/links/state.ts";
import { dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { SubmitResponse_Outcome } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { centsOf, euros, sumOf } from "../../../testkit/bank/own-books.ts";
import { recordBound } from "../../../testkit/bounds.ts";
import { lazy, scenario, step, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { startObjectStore } from "../../../testkit/servers/s3.ts";
import { startShards } from "../../../testkit/shards.ts";
import { bucketOf, storeCredentials } from "../../../testkit/swarm/checkpoints.ts";
import { queryBooks } from "../../../testkit/swarm/exported-books.ts";
import { governorSeed } from "../../../testkit/swarm/governance.ts";
import { frankfurt, newYork, singapore, stockholm } from "../../../testkit/swarm/manifests.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";
import { banks, disguisesOf, gateways, Market, openingBalance, type Payment, returnOf, transfer } from "./market.ts";

const homes: Record<string, string> = { [frankfurt]: "p1", [newYork]: "p2", [singapore]: "hub", [stockholm]: "p1" };
const shards = ["p1", "p2", "p3"];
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
const signed = ["--sign", save("governor.hex", governorSeed), "--timeout", "240"];

const started = lazy(async () => {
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
async function link(expected: number, verb: string, ...words: string[]): Promise<string> {
  return run(expected, "link", verb, (await started()).swarms.chain("hub").name, ...words);
}

const validatorOf = async (chain: string) => (await started()).swarms.chain(chain).validator(0).settlement;
const entryAt = async (chain: string, bank: string) =>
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

async function expectNoDuplicates(): Promise<void> {
  const { market } = await started();
  const { sent } = await history();
  for (const gateway of gateways)
    for (const copy of disguisesOf(sent)) expect(await market.attempt(copy, gateway), copy.xml).toBe("DU03");
}

/** Returns the answers to the rejected file, and to returns of a cent more than is left of the two originals. */
async function tryForbidden(left: number): Promise<string[]> {
  const { market } = await started();
  const { sent, received, rejected } = await history();
  const answers = [];
  for (const gateway of gateways)
    for (const payment of [rejected, returnOf(sent, left + 1), returnOf(received, left + 1)])
      answers.push(await market.attempt(payment, gateway));
  return answers;
}
const forbidden = gateways.flatMap(() => ["AM04", "AM09", "AM09"]);

const grown = step("a third shard is added while banks pay", async () => {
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

scenario("a suspension reaches every shard", async () => {
  await grown();
  const { swarms } = await started();
  const shows = (chain: string, suspended: boolean) =>
    eventually(async () => expect(await entryAt(chain, singapore)).toMatchObject({ suspended }));
  const suspending = swarms.govern("hub", { kind: "suspend-institution", bic: singapore });
  await shows("hub", true);
  const watch = startStopwatch();
  await Promise.all(shards.map((name) => shows(name, true)));
  const { ms, scaledMs } = watch();
  await suspending;
  await swarms.govern("hub", { kind: "resume-institution", bic: singapore });
  await Promise.all(shards.map((name) => shows(name, false)));
  recordBound("extensions/suspension-reaches-shards", scaledMs);
  return `${Math.round(ms)} ms by the wall clock`;
});

scenario("a forged, a misaddressed and a replayed packet get a clear error and change nothing", async () => {
  await grown();
  const { swarms, market } = await started();
  await using stack = new AsyncDisposableStack();
  const tls = await swarms.hub.issue(exportSubject("hub", swarms.hub.namespace));
  const asRelayer = (name: string) =>
    stack.use(connectValidator(swarms.chain(name).validator(0).url, { tls: () => tls })).settlement;
  const [hub, p1, p2] = [asRelayer("hub"), asRelayer("p1"), asRelayer("p2")];
  /** Reads a chain's end of a link, after whatever it had accepted has settled. */
  async function endAt(chain: typeof hub, name: string) {
    const { height } = await chain.getLinks({});
    return eventually(async () => {
      await chain.requestBlocks({});
      const answer = await chain.getLinks({ name, withTotals: true });
      expect(answer.height).toBeGreaterThan(height + 3n);
      return linksSchema.parse(JSON.parse(answer.links)).all[0]!;
    });
  }
  const credited = async () => (await Promise.all([endAt(hub, "p2"), endAt(p1, "p1")])).map((end) => end.received);
  await swarms.relayer("p2").hold();
  stack.defer(() => swarms.relayer("p2").release());
  await market.pay(transfer({ from: newYork, to: singapore, cents: 700 }));
  const before = await credited();
  const { peer } = await endAt(hub, "p2");
  const { packet, totals } = await eventually(async () => {
    const { message } = await p2.getPacket({ name: "p2", fromEpoch: BigInt(peer.epoch) });
    const bytes = Buffer.from(message.subarray(messageHeaderLength + recordLength));
    const read = readPacket(bytes);
    if (read.kind !== "packet" || read.outbox.totals === before[0]) throw new Error("no packet has the payment");
    return { packet: bytes, totals: read.outbox.totals };
  });
  const submit = (chain: typeof hub, name: string, bytes: Uint8Array) =>
    chain.submit({ message: buildPacketMessage(swarms.chain(name).status()?.chainId as Digest, bytes) });
  const refusal = (reasonCode: string, words: string) => ({ reasonCode, reason: expect.stringContaining(words) });

  const forged = Buffer.from(packet);
  forged.write(totals.startsWith("1") ? "2" : "1", packet.indexOf(`"${totals}"`) + 1);
  expect(await submit(hub, "hub", forged)).toMatchObject(refusal("DS17", "not under its header's root"));
  expect(await submit(p1, "p1", packet)).toMatchObject(refusal("DS17", "it is for chain"));
  await expect(submit(await validatorOf("hub"), "hub", packet), "a gateway is no relayer").rejects.toThrow(
    "relay packets",
  );
  expect(await credited()).toEqual(before);

  expect(await submit(hub, "hub", packet)).toMatchObject({ outcome: SubmitResponse_Outcome.ACCEPTED });
  const after = await credited();
  expect(after[0]).not.toBe(before[0]);
  expect(await submit(hub, "hub", packet)).toMatchObject(refusal(stalePacketCode, "has taken a packet of height"));
  expect(await credited()).toEqual(after);
  await market.expectPaidOnce();
});

const moved = step("a bank moves past a stale gateway, with killed and doubled relayers", async () => {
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

scenario("after the move, neither reference pays again at either gateway", async () => {
  await moved();
  await expectNoDuplicates();
});

const returned = step("a final rejection and the totals of returns follow the bank", async () => {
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

scenario("own books agree with the statements after the move", async () => {
  await moved();
  await (await started()).market.expectStatements();
});

/** Returns the name and height of the checkpoint that the move has taken of a chain. */
async function checkpointOf(swarm: Swarm) {
  const [newest] = (await swarm.objects.list(swarmCheckpoints))
    .map(({ metadata, status }) => ({ ...readCheckpointStatus(status), name: metadata.name }))
    .filter(({ chainId, name }) => chainId === swarm.status()?.chainId && name.startsWith("move-"))
    .sort((a, b) => b.height! - a.height!);
  return { name: newest!.name, height: newest!.height! };
}

/** Kills a chain, restores it from the move's checkpoint, and links it again. Returns what that has undone. */
async function loseAndRestore(chain: string, next: string) {
  const { swarms, market } = await started();
  const lost = swarms.chain(chain);
  const { name, height } = await checkpointOf(lost);
  await market.expectPaidOnce();
  const undone: Payment[] = [];
  for (const payment of market.intended.filter(({ from }) => homes[from] === chain && from !== frankfurt)) {
    const settled = await swarms.chain("hub").bank(payment.from).get(`/payments/${payment.uetr}`);
    expect(settled).toMatchObject({ status: "ACSC", shard: chain, heights: [expect.any(Number)] });
    if (settled.heights[0] > height) undone.push(payment);
  }
  expect(new Set(undone.map(({ to }) => to)).size, "banks that were paid since the checkpoint").toBe(banks.length - 1);
  const { admin } = lost.validator(0);
  await eventually(async () => expect((await admin.getStatus({})).archive?.height).toBeGreaterThan(height));
  await Promise.all(lost.pods().map((pod) => pod.pid() && pod.hold()));
  await swarms.restore(chain, name, next);
  await link(0, "renew", ...signed);
  return { undone, height };
}

const audit = async (expected: number) => linkAuditSchema.parse(JSON.parse(await link(expected, "audit", "--json")));

/** Expects that the audit and the banks' feeds list exactly what a restore has undone. */
async function expectListed(chain: string, { undone, height }: Awaited<ReturnType<typeof loseAndRestore>>) {
  const owed = Array.from(
    Map.groupBy(undone, ({ to }) => to),
    ([bic, payments]) => `${chain} owed ${bic} ${payments.reduce((sum, { cents }) => sum + cents, 0)}`,
  );
  const listed = await eventually(async () => {
    const found = await audit(1);
    const flows = found.flows.map(({ from, state, bic, amount }) => `${from} ${state} ${bic} ${amount}`);
    expect(flows.sort()).toEqual(owed.sort());
    return found;
  }, 20_000);
  expect(listed.restores).toContainEqual(expect.objectContaining({ name: chain, height }));
  await (await started()).market.expectReversed(undone);
  return listed;
}

/** Sends each file to both gateways at once. */
async function resend(payments: readonly Payment[]): Promise<void> {
  const { market } = await started();
  for (const payment of payments) {
    const answers = await Promise.all(gateways.map((gateway) => market.attempt(payment, gateway)));
    expect(answers, payment.xml).toEqual(["ACSC", "ACSC"]);
  }
}

async function expectSquare(): Promise<void> {
  const { market } = await started();
  await market.trade(gateways);
  await market.expectPaidOnce();
  expect(await audit(0)).toMatchObject({ flows: [], homes: [], problems: [], unknown: [] });
}

const homeRestored = step("what a restore of the old home undid is listed, and settles once when resent", async () => {
  await moved();
  const restore = await loseAndRestore("p1", "p1b");
  await expectListed("p1", restore);
  await resend(restore.undone);
  await expectSquare();
  return `${restore.undone.length} payments undone`;
});

scenario("the restored home still knows the moved bank's payments, rejection and returns", async () => {
  await returned();
  await homeRestored();
  await expectNoDuplicates();
  expect(await tryForbidden(10_000)).toEqual(forbidden);
});

const hubRestored = step("what a restore of the hub undid is listed, and settles once when resent", async () => {
  await homeRestored();
  const restore = await loseAndRestore("hub", "hub2");
  const { homes: disputed } = await expectListed("hub", restore);
  expect(disputed, "the checkpoint has only the move's first step").toContainEqual(
    expect.objectContaining({ bic: frankfurt, atHub: "moving to p3", atShard: "p3" }),
  );
  await resend(restore.undone);
  await link(0, "move", frankfurt, "--to", "p3", ...signed);
  await expectNoDuplicates();
  await expectSquare();
  return `${restore.undone.length} payments undone`;
});

scenario("after both restores, own books agree with the statements", async () => {
  await hubRestored();
  await (await started()).market.expectStatements();
});

scenario("the exports of all chains add up to each bank's books, and to the money issued", async () => {
  await hubRestored();
  const { swarms, market } = await started();
  const books = await market.expectPaidOnce();
  const exports = ["hub", ...shards].map((chain) =>
    queryBooks<[bic: string, balance: string]>(swarms.chain(chain), "select bic, balance from balances"),
  );
  const rows = (await Promise.all(exports)).flat();
  const sumIn = (some: typeof rows) => some.reduce((sum, [, balance]) => sum + centsOf(balance), 0);
  expect(rows).toHaveLength(exports.length * banks.length);
  for (const [bic, entries] of books)
    expect(sumIn(rows.filter(([owner]) => owner === bic)), bic).toBe(openingBalance + sumOf(entries));
  expect(sumIn(rows)).toBe(banks.length * openingBalance);
});

// The last one, since the banks' books do not expect a waiting payment to end.
scenario("a bank with an overdraft or a waiting payment is not moved, and takes no cap along", async () => {
  const { swarms, market } = await started();
  const account = async () => (await swarms.chain("hub").bank(stockholm).get("/accounts")).accounts[0];
  const date = utcDayOf(Date.now() + 2 * dayMs);
  const scheduled = transfer({ from: stockholm, to: newYork, cents: 100 }, (file) =>
    writeFile({ ...file, payments: file.payments!.map((payment) => ({ ...payment, date })) }),
  );
  await market.office(stockholm).send(scheduled.xml, 0);
  await swarms.govern("hub", { kind: "relimit", institution: stockholm, currency: "EUR", debitCap: "5.00" });
  await eventually(async () => expect(await account()).toMatchObject({ debitCap: "5.00" }));
  await market.pay(transfer({ from: stockholm, to: newYork, cents: centsOf((await account()).balance) + 500 }));
  await market.expectPaidOnce();
  const { code, stderr } = await swarms.hub.cli("link", "move", swarms.chain("hub").name, stockholm, "--to", "p2");
  expect([code, (await entryAt("hub", stockholm))?.moves], stderr).toEqual([4, 0]);
  expect(stderr).toContain(`${stockholm} is overdrawn in p1`);
  expect(stderr).toContain(`${stockholm} has waiting payments`);

  // As if it had overdrawn while governors were approving the first step.
  await swarms.govern("hub", { kind: "set-home", bics: [stockholm], home: "p2", moving: true });
  const move = [stockholm, "--to", "p2"];
  const held = await swarms.hub.cli("link", "move", swarms.chain("hub").name, ...move, "--timeout", "10");
  expect(held.stderr).toContain(`${stockholm} to leave p1, where it is overdrawn. Set its debit cap to 0`);
  await swarms.govern("hub", { kind: "relimit", institution: stockholm, currency: "EUR", debitCap: "0.00" });
  await link(0, "move", ...move, ...signed);
  await eventually(async () => expect(await account()).toMatchObject({ balance: "-5.00", available: "0.00" }));
});
