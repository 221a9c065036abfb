import { cpSync, linkSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createIdentity, createValidator, type ProcessOptions, type Validator } from "../../testkit/bare/validator.ts";
import { baseHeight } from "../../validator/driver/chain/open-ledger.ts";
import type { SwarmTarget } from "../load/generator-ipc-messages.ts";
import { type AgeContext, type Ballast, writeAgedVolume } from "./aged-volume.ts";

export type AgedChain = Awaited<ReturnType<typeof prepareChain>>;

export const seats = ["eu-west", "us-east", "ap-south", "eu-north", "learner"];

/** Writes the volumes and starts nothing. The members share their files of old ids as hard links. */
export async function prepareChain(options: AgeContext & ProcessOptions, ballast: Ballast) {
  const { directory } = options;
  const identities = await Promise.all(seats.map((seat) => createIdentity(join(directory, seat), seat)));
  const learners = identities.splice(-1).map(({ id, peerKey }) => ({ id, peerKey }));
  const template = join(directory, "template");
  const { chain, senders } = await writeAgedVolume(template, { members: identities, learners }, ballast, options);
  writeFileSync(join(directory, "genesis.json"), JSON.stringify(chain.genesis));
  const all = seats.map((seat) => createValidator(options, seat, ballast.paymentsPerDay, seats));
  const members = all.slice(0, -1);
  for (const { dataDir } of members) {
    cpSync(template, dataDir, { recursive: true, filter: (path) => !path.endsWith(".ids") });
    for (const name of readdirSync(join(template, "ids")).filter((each) => each.endsWith(".ids")))
      linkSync(join(template, "ids", name), join(dataDir, "ids", name));
  }
  const target = (): SwarmTarget => ({
    system: "validator-swarm",
    urls: members.map(({ url }) => url),
    chainId: chain.chainId,
    expiry: Date.now() + chain.genesis.expiryWindow / 2,
    firstHeight: baseHeight(chain) + 1,
    settledBy: 2,
    ...senders,
  });
  /** Ends the processes and removes their volumes. */
  async function close(): Promise<void> {
    await Promise.all(all.map(({ kill }) => kill()));
    for (const { dataDir } of all) rmSync(dataDir, { recursive: true, force: true });
  }
  return { members, learner: all.at(-1)!, template, target, close };
}

export const untilReady = (members: readonly Validator[]) =>
  Promise.all(members.map(({ until }) => until(({ voting, notReady }) => voting && notReady === "")));

/** Resolves once a new validator can join. */
export async function startMembers(members: readonly Validator[]): Promise<void> {
  for (const { start } of members) start();
  await untilReady(members);
  // Only a final block proves the first checkpoint.
  const head = (await members[0]!.until(() => true)).executedHeight;
  await members[0]!.until(({ executedHeight }) => executedHeight > head);
}

/** Starts a validator, and returns the seconds until it has caught up with the other. */
export async function timeStart(validator: Validator, other: Validator): Promise<number> {
  const began = performance.now();
  validator.start();
  await validator.until(({ executedHeight }) => executedHeight > 0n);
  const head = (await other.until(() => true)).executedHeight;
  await validator.until(({ executedHeight }) => executedHeight >= head);
  return (performance.now() - began) / 1_000;
}
