/** `swarm link move`. Each step is derived from the chains' state, so that a second run continues the first. */
import { checkMoveEnd } from "../../protocol/ledger/links/move-end.ts";
import { homeOf, isMoving } from "../../protocol/ledger/state/links/homes.ts";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import { findLink } from "../../protocol/ledger/state/links/state.ts";
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { ensureCheckpoint, findStore } from "./checkpoints.ts";
import { type Bank, type ChainView, type Family, findLostMoves, findMissingZones, findObstacles } from "./findings.ts";
import { callOptions } from "./read-chains.ts";
import {
  done,
  govern,
  type Outcome,
  readSpec,
  runSteps,
  type StepOptions,
  type Steps,
  until,
  waiting,
} from "./steps.ts";

export interface MoveOptions extends StepOptions {
  /** `hub`, or a shard's name. */
  readonly to: string;
  readonly rejectWaiting?: boolean;
}

const banksAt = ({ banks }: ChainView, bics: readonly string[]) => banks.filter(({ bic }) => bics.includes(bic));
const indexAt = ({ banks }: ChainView, bic: string) => banks.findIndex((bank) => bank.bic === bic);
const chainNamed = ({ hub, shards }: Family, name: string | undefined) =>
  [hub, ...shards].find((chain) => chain.name === name);

export function moveBanks(cluster: ClusterAccess, hub: string, given: string[], options: MoveOptions, output: Output) {
  const bics = [...new Set(given.map((bic) => bic.padEnd(11, "X")))];
  const { to } = options;
  return runSteps(cluster, options, output, `The home of ${bics.join(", ")} is ${to}.`, async (steps) => {
    const family = await steps.reader.family(hub);
    if (family.kind === "failed") return family;
    const missing = bics.filter((bic) => indexAt(family.hub, bic) < 0);
    if (missing.length > 0) return failed(exitCodes.notFound, `${hub} has no bank ${missing.join(", ")}.`);
    const target = chainNamed(family, to);
    if (!target) return unreadable(family, to);
    const begun = await beginMove(steps, family, bics, options);
    if (begun.kind === "failed") return begun;
    const finished = await finishMove(steps, family, bics, to);
    if (finished.kind === "failed") return finished;
    return until(steps, async () => {
      const home = await steps.reader.chain(to, target.swarm);
      if (home.kind === "failed") return home;
      const arrived = banksAt(home, bics).filter((bank) => homeOf(bank) === to && !isMoving(bank));
      return arrived.length === bics.length ? done : waiting(`${to} to learn of the move`);
    });
  });
}

function unreadable({ unknown }: Family, name: string | undefined): Failed {
  const { reason } = unknown.find((each) => each.name === name) ?? {};
  if (reason) return failed(exitCodes.unreachable, reason);
  return failed(exitCodes.notFound, `There is no shard ${name}. swarm link add adds one.`);
}

/** Step 1, for the banks that have not taken it. */
async function beginMove(steps: Steps, family: Family, bics: string[], options: MoveOptions): Promise<Outcome> {
  const { to, rejectWaiting = false } = options;
  const lost = findLostMoves(family.hub).flatMap(({ bic, home }) => (home === to ? bic : []));
  const leaving = banksAt(family.hub, bics).filter((bank) => homeOf(bank) !== to || lost.includes(bank.bic));
  if (leaving.length === 0) return done;
  const later = await steps.reader.family(family.hub.swarm);
  if (later.kind === "failed") return later;
  const names = leaving.map(({ bic }) => bic);
  const obstacles = findObstacles(family, later, names, to, Date.now());
  for (const name of new Set([hubName, to, ...leaving.map(homeOf)])) {
    const chain = chainNamed(later, name);
    const store = chain ? await findStore(steps, chain.swarm) : unreadable(later, name);
    if (store.kind === "failed") obstacles.push(store.reason);
  }
  obstacles.push(...(await checkZones(steps, later, names, to)));
  for (const bank of leaving.filter(({ bic }) => !lost.includes(bic))) {
    const home = chainNamed(later, homeOf(bank));
    if (isMoving(bank)) obstacles.push(`${bank.bic} is moving to ${homeOf(bank)}. Finish that move first.`);
    else if (home) obstacles.push(...(await checkBank(steps, home, bank, rejectWaiting)));
  }
  if (obstacles.length > 0) return failed(exitCodes.refused, [...new Set(obstacles), "No move was begun."].join("\n"));
  steps.output.error(
    `Proposing step 1 of 2, after which ${names.join(", ")} cannot pay until checkpoints are verified and step 2 is approved.`,
  );
  const action = { kind: "set-home", bics: names, home: to, moving: true } as const;
  const hasBegun = (bank: Bank, i: number) => homeOf(bank) === to && bank.moves > leaving[i]!.moves;
  return govern(steps, later.hub, action, (hub) => banksAt(hub, names).every(hasBegun));
}

async function checkZones({ cluster }: Steps, family: Family, bics: readonly string[], to: string) {
  const target = chainNamed(family, to);
  if (!target) return [unreadable(family, to).reason];
  const hub = await readSpec(cluster, family.hub.swarm);
  if (hub.kind === "failed") return [hub.reason];
  const home = await readSpec(cluster, target.swarm);
  return home.kind === "failed" ? [home.reason] : findMissingZones(hub.spec, home.spec, bics);
}

/** Returns why the bank's payments keep it in its home. */
async function checkBank({ reader }: Steps, home: ChainView, { bic }: Bank, rejectWaiting: boolean) {
  const institution = indexAt(home, bic);
  const read = await reader.ask(home.swarm, async (settlement) => {
    const { payments, nextPageToken } = await settlement.listPending({ institution }, callOptions);
    const waits = payments.some(({ sender, reason }) => sender === institution && reason !== receiptCode("held"));
    return waits || nextPageToken !== "";
  });
  if (read.kind === "failed") return [read.reason];
  if (!read.answer || rejectWaiting) return [];
  return [`${bic} has waiting payments, which would end as bank-moved. Wait, or add --reject-waiting.`];
}

/**
 * Step 2, for the banks that have not taken it. With the checkpoints, the usual restore undoes neither the move nor the
 * old home's answers.
 */
export async function finishMove(steps: Steps, family: Family, bics: string[], to: string): Promise<Outcome> {
  const departed = await until(steps, async () => {
    const hub = await steps.reader.chain(hubName, family.hub.swarm);
    if (hub.kind === "failed") return hub;
    const moving = banksAt(hub, bics).filter(isMoving);
    const heights = new Map([[hubName, hub.links?.movedAt ?? 0]]);
    for (const bank of moving) {
      const { bic } = bank;
      const { name: from = hubName, leftAt = 0 } = bank.formerHomes?.at(-1) ?? {};
      // Banks are read as executed, links as settled. A restored hub may know the departure before it repeats the step.
      if ((hub.links?.sweptAt ?? 0) < leftAt) return waiting(`the hub to settle the move of ${bic}`);
      const link = findLink(hub.links, from);
      const old = chainNamed(family, from);
      // The departure's height would be that of a lost chain.
      if (link && old && link.peer.chainId !== old.chainId)
        return failed(exitCodes.refused, `The hub does not trust the chain of ${from}. Run swarm link renew first.`);
      const move = checkMoveEnd(hub.links, bank, indexAt(hub, bic));
      if (move.kind === "departed") heights.set(from, Math.max(move.departure.height, heights.get(from) ?? 0));
      else if (move.kind === "recovering") return awaitRecovery(hub);
      else if (move.kind === "disputed") return waiting(`${bic}, which ${move.reason} (see swarm link audit)`);
      else return waiting(`${bic} to leave ${from}, which ${old ? "first ends its holds" : "does not answer"}`);
    }
    return { kind: "departed", names: moving.map(({ bic }) => bic), heights } as const;
  });
  if (departed.kind === "failed") return departed;
  const { names, heights } = departed;
  if (names.length === 0) return done;
  const taken = await Promise.all(
    [...heights].map(([name, height]) => {
      const chain = chainNamed(family, name);
      return chain ? ensureCheckpoint(steps, chain, height) : unreadable(family, name);
    }),
  );
  const failure = taken.find(({ kind }) => kind === "failed");
  if (failure) return failure;
  steps.output.error("Step 2 of 2. Verified checkpoints contain the departure.");
  const action = { kind: "set-home", bics: names, home: to } as const;
  return govern(steps, family.hub, action, (hub) => !banksAt(hub, names).some(isMoving));
}

/** Links recover by themselves, unless shards report moves that only governors can repeat. */
function awaitRecovery(hub: ChainView) {
  const lost = findLostMoves(hub).map(({ bic, home }) => `${bic} to ${home}`);
  if (lost.length === 0) return waiting("the links to recover from the restore (see swarm link status)");
  const advice = "Run swarm link move for those, and then this command again.";
  return failed(exitCodes.refused, `No move ends until the hub has all that it lost: ${lost.join(", ")}. ${advice}`);
}
