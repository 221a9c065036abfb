/** Checks that every message acknowledged to the load generator has settled. */
import { ConnectError } from "@connectrpc/connect";
import { scaledNow } from "../../../lib/testing/cpu-speed-clock.ts";
import { GetMessageResponse_State as MessageState } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { findUnsettled, type Load } from "./load-generator.ts";
import type { LoadTarget, Payer } from "./payer.ts";

/** Number of simultaneous requests for messages. */
const lookupConcurrency = 16;
/** Time after which the next validator is asked, ms: one that has replaced another lacks the earlier blocks. */
const turnMs = 5_000;

/** The state of a message at each validator. */
async function describeMessageStates(
  { view }: Pick<LoadTarget, "view">,
  { institution }: Payer,
  messageIdHash: Uint8Array,
): Promise<string> {
  const states = view.links.map(async ({ settlement }, i) => {
    const { state, height } = await settlement.getMessage({ institution, messageIdHash });
    return `${view.seats[i]?.identity} ${MessageState[state]} ${height}`;
  });
  return `${Buffer.from(messageIdHash).toString("hex")}: ${(await Promise.all(states)).join(", ")}`;
}

/**
 * Checks that no acknowledged message is lost: each has settled on one validator, and all validators have one root.
 * Checked messages are added to `seen` and not requested again, because identities that joined later lack the earlier
 * blocks.
 */
export async function assertAllSettled(
  devnet: Pick<LoadTarget, "view">,
  { payer, acknowledged }: Load,
  seen = new Set<string>(),
  settleTimeoutMs = 120_000,
): Promise<void> {
  const open = [...acknowledged].filter(([idHash]) => !seen.has(idHash));
  let missing: readonly Uint8Array[] = open.map(([, idHash]) => idHash);
  let failures = 0;
  const began = scaledNow();
  for (const until = began + settleTimeoutMs; missing.length > 0;) {
    const { links } = devnet.view;
    const link = links[(failures + Math.floor((scaledNow() - began) / turnMs)) % links.length];
    if (!link) throw new Error("there is no validator");
    const slices = Array.from({ length: lookupConcurrency }, (_, i) =>
      missing.filter((__, n) => n % lookupConcurrency === i),
    );
    try {
      missing = (await Promise.all(slices.map((slice) => findUnsettled(link, payer, slice)))).flat();
    } catch (error) {
      // A validator that was just cut off may not answer yet, which says nothing about the messages.
      if (!(error instanceof ConnectError) || scaledNow() >= until) throw error;
      failures += 1;
    }
    const [first] = missing;
    if (first && scaledNow() >= until)
      throw new Error(
        `${missing.length} of ${acknowledged.size} not settled; the first: ${await describeMessageStates(devnet, payer, first)}`,
      );
  }
  for (const [idHash] of open) seen.add(idHash);
  const divergedAt = devnet.view.state.divergedAt();
  if (divergedAt !== undefined) throw new Error(`state roots differ at ${divergedAt}`);
}
