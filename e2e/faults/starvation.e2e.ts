/** Eight learners join eight members on a host that lacks the CPU time for them, as in a rollout. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished } from "vitest";
import { bundledPrograms } from "../../devnet/bundled-programs.ts";
import { startStopwatch } from "../../lib/testing/cpu-speed-clock.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { encodeGenesis, parseGenesis } from "../../protocol/ledger/state/genesis.ts";
import { createIdentity, createValidator, type Validator } from "../../testkit/bare/validator.ts";
import { recordBound } from "../../testkit/bounds.ts";
import { canLimitCpu, createCpuQuota } from "../../testkit/faults/cpu-quota.ts";
import { cpuSeconds } from "../../testkit/process-stats.ts";
import { scenario, useLogDirectory } from "../../testkit/scenario.ts";
import { reservePorts } from "../../testkit/swarm/ports.ts";
import { eventually } from "../../testkit/wait.ts";
import { createMessages, signerNamed } from "../../validator/driver/testing/payment-messages.ts";

const seats = [..."abcdefgh"];
const names = [...seats, ...seats.map((seat) => `learner-${seat}`)];
const banks = ["QSWADEFFXXX", "QSWBDEFFXXX"];
/** All sixteen get this part of what the members alone use, for so many seconds. */
const starvation = { share: 0.75, seconds: 60 };
/** So many blocks may be under way when it begins, and show no progress. */
const blocksUnderWay = 2;

/** Founds a chain in the directory. Returns its members and learners, which are not started, and its banks' messages. */
async function foundChain(directory: string) {
  const identities = await Promise.all(names.map((name) => createIdentity(join(directory, name), name)));
  const governor = signerNamed("governor");
  const chain = parseGenesis({
    chainName: "starvation",
    time: Date.now(),
    members: identities.slice(0, seats.length),
    learners: identities.slice(seats.length).map(({ id, peerKey }, i) => ({ id, peerKey, seat: seats[i] })),
    governance: { threshold: 1, keys: [toHex(governor.publicKey)] },
    institutions: banks.map((bic) => ({ bic, key: toHex(signerNamed(bic).publicKey) })),
    accounts: banks.map((institution) => ({ institution, currency: "EUR", openingBalance: 1e9 })),
  });
  assert(chain.kind !== "refused");
  writeFileSync(join(directory, "genesis.json"), encodeGenesis(chain.genesis));
  const ports = await reservePorts();
  onTestFinished(ports.release);
  const { validator: program } = await bundledPrograms();
  const options = { directory, portBase: ports.base, program, signal: AbortSignal.timeout(900_000) };
  const all = names.map((name) => createValidator(options, name, undefined, names));
  onTestFinished(async () => void (await Promise.all(all.map(({ kill }) => kill()))));
  const { chainId } = chain;
  const messages = createMessages({
    chainId,
    institutions: banks.map(signerNamed),
    delegate: governor,
    wall: Date.now,
  });
  return { members: all.slice(0, seats.length), learners: all.slice(seats.length), messages };
}

const countLogged = (validators: readonly Validator[], event: string): number =>
  validators.flatMap(({ dataDir }) => readFileSync(`${dataDir}.log`, "utf8").match(RegExp(`"${event}"`, "g")) ?? [])
    .length;

/** Returns the cores that the members use for their next five blocks. */
async function measureCores(members: readonly Validator[]): Promise<number> {
  const used = () => members.reduce((sum, { pid }) => sum + cpuSeconds(pid()), 0);
  const { finalizedHeight: from } = await members[0]!.admin.getStatus({});
  const [before, began] = [used(), performance.now()];
  await members[0]!.until(({ finalizedHeight }) => finalizedHeight >= from + 5n);
  return (1_000 * (used() - before)) / (performance.now() - began);
}

describe("with root and cgroup v1", () => {
  const directory = useLogDirectory("swarm-starvation-");

  scenario("sixteen starved validators go on slowly, and recover once they get CPU time", async ({ skip }) => {
    if (!canLimitCpu) skip("needs root and cgroup v1");
    const { members, learners, messages } = await foundChain(directory);
    const status = () => members[0]!.admin.getStatus({});
    using quota = createCpuQuota();
    for (const { start } of members) start();
    await Promise.all(members.map(({ until }) => until(({ settledHeight }) => settledHeight > 8n)));
    let serial = 0;
    const pay = () => {
      const message = messages.message({ id: `m${serial++}`, payments: 20 });
      // A stalled validator refuses it.
      members[serial % members.length]!.settlement.submit({ message }).catch(() => {});
    };
    using _load = setInterval(pay, 3_000);
    const cores = starvation.share * (await measureCores(members));

    for (const { start } of learners) start();
    await Promise.all(learners.map(({ until }) => until(() => true)));
    const { finalizedHeight } = await status();
    for (const { pid } of [...members, ...learners]) quota.add(pid());
    quota.limit(cores);
    await eventually(() => expect(quota.throttledSeconds()).toBeGreaterThan(starvation.seconds), 120_000);
    const blocks = Number((await status()).finalizedHeight - finalizedHeight);
    recordBound("faults/starved-blocks", blocks);
    await eventually(async () =>
      expect((await status()).finalizedHeight - finalizedHeight).toBeGreaterThan(blocksUnderWay),
    );
    const starved = await status();

    quota.lift();
    const stopwatch = startStopwatch();
    for (const { admin } of [...members, ...learners])
      await eventually(async () => {
        const { peers, settledPayments } = await admin.getStatus({});
        expect(peers.filter(({ connected }) => !connected)).toEqual([]);
        expect(settledPayments).toBeGreaterThan(starved.settledPayments);
      }, 120_000);
    recordBound("faults/starved-recovery", stopwatch().scaledMs);
    const disconnects = countLogged(members, "peer-disconnected");
    return `${blocks} blocks on ${cores.toFixed(2)} cores, ${disconnects} disconnects; all 16 were connected and settling after ${Math.round(stopwatch().ms)} ms`;
  });
});
