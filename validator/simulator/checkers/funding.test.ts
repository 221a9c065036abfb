import { expect, test } from "vitest";
import { receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import type { Fact, SubmittedMessage } from "../run-history-types.ts";
import { checkFunding } from "./funding.ts";
import { sent } from "./testing/histories.ts";

const request = "ab".repeat(32);
const terms = { debtor: 4, creditor: 5, amount: 10 };

test.each<[string, Partial<SubmittedMessage>, number[], string[]]>([
  ["the funder, and told to both", { institution: 0 }, [4, 5], []],
  ["the bank itself", { institution: 1 }, [4, 5], ["the funder's word"]],
  ["the funder's delegate", { institution: 0, isBundled: true }, [4, 5], ["the funder's word"]],
  ["the funder, and not told to the bank", { institution: 0 }, [4], ["bookings are notified"]],
])("a funding that is confirmed by %s", (_, signer, told, rules) => {
  const submitted = new Map<string, SubmittedMessage>([
    [request, { ...sent("a"), institution: 1, payments: [{ ...terms, type: "liquidity-transfer" }] }],
    ["b", { ...sent("b"), ...signer, payments: [{ ...terms, type: "accept", decides: request.slice(0, 32) }] }],
  ]);
  const messages = [{ hash: "b", codes: [receiptCode("applied")] }];
  const resolutions = [{ hash: request, index: 0, code: 0 }];
  const facts: Fact[] = [
    { kind: "settled", at: 0, node: 0, receipts: "", height: 2, messages, resolutions },
    ...told.map((account): Fact => {
      const amount = account === terms.debtor ? -10 : 10;
      return { kind: "notified", at: 0, height: 2, about: "booking", institution: account - 4, account, amount };
    }),
  ];
  expect(checkFunding({ facts, submitted }).map(({ rule }) => rule)).toEqual(rules);
});
