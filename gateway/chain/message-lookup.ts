/** Quorum reads of messages by their ids. */

import { identityOfReply, oncePerValidator, quorumRead } from "../../client/quorum-read.ts";
import { isBelieved, powerOf } from "../../client/trust.ts";
import type { Validator } from "../../client/validator-pool.ts";
import type { Horizon } from "../../protocol/proto/validator/v1/validator_pb.js";
import {
  type GetMessageResponse,
  type MessageOutcome,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Directory } from "./participant-directory.ts";
import type { Archive } from "./validator-client.ts";

/** The validators to query, and the institution whose messages are looked up. */
export interface LookupScope {
  readonly validators: readonly Validator[];
  readonly directory: Directory;
  readonly institution: number;
  readonly timeoutMs: number;
  /** Asked for what validators no longer keep. */
  readonly archives?: readonly Archive[];
}

/** Returns the scope in which the archive alone is a quorum: it has verified what it serves. Undefined without one. */
export function archiveScope(scope: LookupScope): LookupScope | undefined {
  const archive = scope.archives?.find(({ zone }) => zone === undefined);
  if (archive === undefined) return undefined;
  const directory = { ...scope.directory, powers: new Map([[archive.seat, 1]]), faultPower: 0 };
  return { ...scope, validators: [archive], directory, archives: scope.archives?.filter(({ zone }) => zone) ?? [] };
}

/** Quorum read of what `judge` makes of each validator's reply. A validator for which that is undefined abstains. */
export const agreeOn = <Reply, Answer>(
  { validators, directory }: LookupScope,
  ask: (client: Validator["client"]) => Promise<Reply>,
  judge: (reply: Reply) => Answer | undefined,
  identityOf: (answer: Answer) => string = identityOfReply,
) => quorumRead(validators, directory, (client) => ask(client).then(judge), identityOf);

export const payloadSources = ({ validators, archives = [] }: Pick<LookupScope, "validators" | "archives">) => [
  ...validators,
  ...archives,
];

/** The message that has used up an id, with its receipts. `time`: of its block, ms since the Unix epoch. */
export interface SettledMessage {
  readonly kind: "settled";
  readonly height: number;
  readonly time: number;
  readonly outcome: MessageOutcome;
  /** Only the archive knows it: the ledger would execute another message under its id. */
  readonly isForgotten?: true;
}

/** What validators say about a message's id. */
export type Sighting =
  | SettledMessage
  /** It is used up, and the block is no longer kept. */
  | { readonly kind: "pruned"; readonly height: number }
  /** A final block has it, and is about to settle. */
  | { readonly kind: "ordered" }
  /** No block after `forgottenUntil` has it. That is a block time in ms, or 0 if nothing is forgotten. */
  | { readonly kind: "absent"; readonly forgottenUntil: number };

/** Reads one source's reply. Undefined if it has not reached `minHeight`, and so cannot deny the message. */
export function sightingIn(
  { state, height, time, outcome }: GetMessageResponse,
  horizon: Horizon,
  minHeight: number,
): Sighting | undefined {
  if (state === State.ORDERED) return { kind: "ordered" };
  if (state !== State.SETTLED)
    return horizon.height < minHeight ? undefined : { kind: "absent", forgottenUntil: Number(horizon.forgottenUntil) };
  return outcome
    ? { kind: "settled", height: Number(height), time: Number(time), outcome }
    : { kind: "pruned", height: Number(height) };
}

/** How long slower validators are waited for if they could only improve on an answer, ms. One may hang. */
const GRACE_MS = 300;

interface Vote {
  readonly seat: string;
  readonly sighting: Sighting;
  readonly identity: string;
}

/**
 * Quorum read of up to `maxPrivateQueries` ids in one call. Each id has its own quorum, and is undefined without one.
 * Only validators that have executed block `minHeight` may deny an id.
 */
export async function findMessages(
  { validators, directory, institution, timeoutMs }: LookupScope,
  messageIdHashes: readonly Uint8Array[],
  minHeight: number,
): Promise<readonly (Sighting | undefined)[]> {
  const votes = messageIdHashes.map((): Vote[] => []);
  const agreed = new Array<Sighting | undefined>(messageIdHashes.length).fill(undefined);
  const complete = Promise.withResolvers<void>();
  let grace: NodeJS.Timeout | undefined;
  // Once so much power has replied, all that is left may be faulty.
  const correctPower = powerOf(directory, directory.powers.keys()) - directory.faultPower;
  const replied: string[] = [];
  const request = { institution, messageIdHashes: [...messageIdHashes] };
  const replies = validators.map(async ({ seat, client }) => {
    const { messages, horizon } = await client.findMessages(request, { timeoutMs });
    replied.push(seat);
    for (const [at, reply] of messages.length === agreed.length ? messages.entries() : []) {
      const sighting = agreed[at] ? undefined : horizon && sightingIn(reply, horizon, minHeight);
      if (sighting === undefined) continue;
      const identity = identityOfReply(sighting);
      votes[at]!.push({ seat, sighting, identity });
      // Slower validators may still have a block that the first ones have pruned.
      if (sighting.kind !== "pruned" && isBacked(directory, votes[at]!, (vote) => vote.identity === identity))
        agreed[at] = sighting;
    }
    if (!agreed.includes(undefined)) complete.resolve();
    else if (
      powerOf(directory, replied) >= correctPower ||
      agreed.every((one, at) => one ?? weakestAgreement(directory, votes[at]!))
    )
      grace ??= setTimeout(complete.resolve, GRACE_MS);
  });
  await Promise.race([complete.promise, Promise.allSettled(replies)]);
  clearTimeout(grace);
  return agreed.map((one, at) => one ?? weakestAgreement(directory, votes[at]!));
}

const isBacked = (directory: Directory, votes: readonly Vote[], counts: (vote: Vote) => boolean): boolean =>
  isBelieved(
    directory,
    votes.filter(counts).map(({ seat }) => seat),
  );

/** Returns what is left to agree on once all have answered: that the block is gone, or the id absent since some time. */
function weakestAgreement(directory: Directory, votes: readonly Vote[]): Sighting | undefined {
  const pruned = votes.find(
    ({ sighting, identity }) =>
      sighting.kind === "pruned" && isBacked(directory, votes, (vote) => vote.identity === identity),
  );
  if (pruned) return pruned.sighting;
  const untilOf = ({ sighting }: Vote) => (sighting.kind === "absent" ? sighting.forgottenUntil : Number.NaN);
  const denials = votes.filter(({ sighting }) => sighting.kind === "absent").sort((a, b) => untilOf(a) - untilOf(b));
  return denials.find((denial) => isBacked(directory, denials, (vote) => untilOf(vote) <= untilOf(denial)))?.sighting;
}

/**
 * Quorum read of how far a submitted message or bundle has come: the height of its settled block, `held` while
 * validators have it on its way, and otherwise undefined.
 */
export async function readProgress(scope: LookupScope, messageIdHash: Uint8Array) {
  const { institution, timeoutMs } = scope;
  const ask = oncePerValidator(({ getMessage }) => getMessage({ institution, messageIdHash }, { timeoutMs }));
  return (
    (await agreeOn(scope, ask, ({ state, height }) => (state === State.SETTLED ? Number(height) : undefined))) ??
    (await agreeOn(scope, ask, ({ state }) => (state === State.UNKNOWN ? undefined : ("held" as const))))
  );
}
