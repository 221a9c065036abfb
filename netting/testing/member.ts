/** A member without a gateway: it signs what a test asks for, and checks nothing. */
import type { Client } from "@connectrpc/connect";
import { cycleDigest, headDigest } from "../../protocol/netting/digests.ts";
import { fieldFromHex, type NettingGroup, totalAfter } from "../../protocol/netting/group.ts";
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
  const member = group.members[debtor]!;
  const { generation, head: settled } = member;
  let head = fieldFromHex(settled);
  let paid = 0;
  function signed(segment: Segment, expiresAt = inAnHour()): Segment {
    const paidTotal = member.paidTotal === undefined ? undefined : Number(segment.paidTotal);
    const signedHead = { member: debtor, generation, head: headOf(segment), paidTotal, expiresAt };
    return {
      ...segment,
      expiresAt: BigInt(expiresAt),
      signature: sign(segmentDigest(chainId, group, segment)),
      headSignature: sign(headDigest(chainId, group, signedHead)),
    };
  }
  return {
    signed,
    /** Returns the journal's next segment. */
    pay(creditor: number, ...amounts: number[]): Segment {
      const from = head;
      const entries = amounts.map((amount) => ({ debtor, creditor, amount, commitment: 7n }));
      const leaves = entries.map((entry) => (head = appendEntry(head, entry)));
      const payloads = group.members.map(({ bic }) => Buffer.from(bic));
      const content = { debtor, generation, from, entries, leaves, payloads };
      const segment = buildSegment(content, (length) => new Uint8Array(length));
      for (const amount of amounts) paid += amount;
      return signed({ ...segment, paidTotal: BigInt(totalAfter(member, paid) ?? 0) });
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
