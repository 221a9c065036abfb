/** What a writer reads from validators and the archive. */

import { failOver } from "../../client/failover.ts";
import { quorumRead } from "../../client/quorum-read.ts";
import type { Validator } from "../../client/validator-pool.ts";
import { bytesEqual } from "../../protocol/codec/binary-reader-writer.ts";
import { noLimit } from "../../protocol/ledger/payments/controls.ts";
import { decodeRange } from "../../protocol/ledger/proofs/block-range-codec.ts";
import { type CycleProof, cyclesIn, proveCycle } from "../../protocol/ledger/proofs/netting-proof.ts";
import { newestEpoch } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { settledCycleDigest } from "../../protocol/netting/digests.ts";
import { decodeGroups, type NettingGroup, type SettledCycle } from "../../protocol/netting/group.ts";
import { GetMessageResponse_State as State } from "../../protocol/proto/validator/v1/validator_pb.js";
import { readUntilAgreed } from "../chain/account-lookup.ts";
import { archiveScope, type LookupScope } from "../chain/message-lookup.ts";
import { WriterUnavailable } from "./writer-api.ts";

/** Quorum read of all groups in a settled state; undefined without a quorum. */
export async function readGroups(scope: LookupScope): Promise<readonly NettingGroup[] | undefined> {
  const { validators, directory, timeoutMs } = scope;
  const query = async (client: Validator["client"]) => {
    const { chainId, groups } = await client.getNetting({}, { timeoutMs });
    return bytesEqual(chainId, directory.chainId) ? groups : undefined;
  };
  const agreed = await quorumRead(validators, directory, query, String);
  return agreed === undefined ? undefined : decodeGroups(agreed);
}

/** Quorum read of what an account may still pay today, minor units. Throws `WriterUnavailable` without a quorum. */
export async function readLeftToday(scope: LookupScope, account: number): Promise<number> {
  const { institution } = scope;
  const left = await readUntilAgreed(scope, async ({ getAccounts }, options) => {
    const found = (await getAccounts({ institution }, options)).accounts.find(({ index }) => index === account);
    return found && (found.perDayLimit === undefined ? noLimit : Number(found.perDayLimit - found.paidToday));
  });
  if (left === undefined) throw new WriterUnavailable("too few validators agree on the use of your day limit");
  return left;
}

/**
 * Quorum read of whether a block has used up a message's id. Only validators that have reached this height and block
 * time (ms) may deny it. Undefined without a quorum, or while such a message waits for a block.
 */
export function isIdUsed(
  scope: LookupScope,
  messageIdHash: Uint8Array,
  reached: { readonly height: number; readonly time: number },
): Promise<boolean | undefined> {
  return readUntilAgreed(scope, async ({ getMessage }, options) => {
    const { state, horizon } = await getMessage({ institution: scope.institution, messageIdHash }, options);
    if (state === State.SETTLED) return true;
    const isCurrent = horizon && horizon.height >= reached.height && horizon.time >= reached.time;
    return state === State.UNKNOWN && isCurrent ? false : undefined;
  });
}

/** Other sites serve no block ranges. */
const rangeSources = (scope: LookupScope) => [
  ...scope.validators.filter(({ site }) => site === undefined),
  ...(archiveScope(scope)?.validators ?? []),
];

/** Reads the cycle with this digest from its block; undefined if no source serves it. */
export function readCycle(scope: LookupScope, { digest, height }: NonNullable<SettledCycle["previous"]>) {
  return failOver(rangeSources(scope), height, async ({ client }) => {
    const request = { fromHeight: BigInt(height), fromEpoch: BigInt(newestEpoch) };
    const response = await client.getBlockRange(request, { timeoutMs: scope.timeoutMs }).catch(() => undefined);
    const range = response && decodeRange(response.range);
    if (!range || range.kind === "refused") return undefined;
    return range.value.blocks.flatMap(cyclesIn).find((cycle) => settledCycleDigest(cycle) === digest);
  });
}

/** The bank verifies the proof, so each call starts at another source. */
export function readCycleProof(
  scope: LookupScope,
  { group, cycle, height }: SettledCycle,
  fromEpoch: number,
): Promise<CycleProof | undefined> {
  const request = { fromHeight: BigInt(height), fromEpoch: BigInt(fromEpoch) };
  return failOver(rangeSources(scope), Date.now(), ({ client }) =>
    client.getBlockRange(request, { timeoutMs: scope.timeoutMs }).then(
      (response) => proveCycle(response, group, cycle),
      () => undefined,
    ),
  );
}
