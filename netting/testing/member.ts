/** A member without a gateway: it signs what a test asks for, and checks nothing. */
import type { Client } from "@connectrpc/connect";
import { cycleDigest, headDigest } from "../../protocol/netting/digests.ts";
import { fieldFromHex, type NettingGroup } from "../../protocol/netting/group.ts";
import { appendEntry } from "../../protocol/netting/journal.ts";
import { buildSegment, headOf, segmentDigest } from "../../protocol/netting/segment.ts";
import type { AgentService, Segment, SyncResponse } from "../../protocol/proto/netting/v1/agent_pb.js";

type AgentClient = Client<typeof AgentService>;
const inAnHour = () => Date.now() + 3_600_000;

export async function syncUntil(client: AgentClient, holds: (status: SyncResponse) => boolean): Promise<SyncResponse> {
  let status = await client.sync({});
  while (!holds(status)) status = await client.sync({ knownVersion: status.version });
  return status;
}

export function testMember(
  chainId: string,
  group: NettingGroup,
  debtor: number,
  sign: (digest: Uint8Array) => Uint8Array,
) {
  const { generation, head: settled } = group.members[debtor]!;
  let head = fieldFromHex(settled);
  const signed = (segment: Segment, expiresAt = inAnHour()): Segment => ({
    ...segment,
    expiresAt: BigInt(expiresAt),
    signature: sign(segmentDigest(chainId, group, segment)),
    headSignature: sign(headDigest(chainId, group, { member: debtor, generation, head: headOf(segment), expiresAt })),
  });
  return {
    signed,
    /** Returns the journal's next segment. */
    pay(creditor: number, ...amounts: number[]): Segment {
      const from = head;
      const entries = amounts.map((amount) => ({ debtor, creditor, amount, commitment: 7n }));
      const leaves = entries.map((entry) => (head = appendEntry(head, entry)));
      const payloads = group.members.map(({ bic }) => Buffer.from(bic));
      return signed(
        buildSegment({ debtor, generation, from, entries, leaves, payloads }, (length) => new Uint8Array(length)),
      );
    },
    async coSignNext(client: AgentClient): Promise<void> {
      const cycle = JSON.parse((await syncUntil(client, ({ proposal }) => proposal !== "")).proposal);
      const expiresAt = inAnHour();
      await client.coSign({
        expiresAt: BigInt(expiresAt),
        signature: sign(cycleDigest(chainId, group, cycle, expiresAt)),
      });
    },
  };
}
