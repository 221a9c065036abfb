import { expect, test } from "vitest";
import type { Block, GovernanceTransaction } from "../../../protocol/consensus/types.ts";
import { decisionOf } from "../../../protocol/ledger/testing/chain.ts";
import { newOperator } from "../../driver/testing/named-keys.ts";
import { checkRevokedKeys } from "./revoked-keys.ts";
import { type Event, first, history, second, settled } from "./testing/histories.ts";

const { chainId } = first.header;
const carrying = (block: Block, transaction: GovernanceTransaction) =>
  [block.hash, { ...block, body: { ...block.body, governance: [transaction] } }] as const;
const blocks = new Map([
  carrying(first, decisionOf(chainId, 0, { kind: "suspend-institution", bic: "QSWADEFFXXX" })),
  carrying(second, newOperator(chainId, 0, 0)),
]);
const final = ({ hash, header }: Block): Event => ({ kind: "final", node: 0, height: header.height, block: hash });
const paid = (height: number) => settled(height, "paid");
const check = (...events: Event[]) =>
  checkRevokedKeys(history(events, { blocks }))
    .map(({ detail }) => detail)
    .join();

test("a stolen key may act up to the block that revokes it, which has to come", () => {
  const bank: Event = { kind: "revocation", of: "institution", nonce: 0, account: 0 };
  const seat: Event = { kind: "revocation", of: "owner", nonce: 0 };
  expect(check(bank, seat, final(first), paid(1))).toBe("");
  expect(check(bank, final(first), paid(2))).toContain("an effect in block 2");
  expect(check(seat, final(first), final(second))).toContain("an effect in block 2");
  expect(check(bank)).toContain("never revoked");
});
