import { expect, test } from "vitest";
import { bookBlock } from "../../protocol/ledger/bookings.ts";
import { settleFirstCycle } from "../../protocol/ledger/testing/netting.ts";
import { createSignedChain } from "../../protocol/ledger/testing/signed-chain.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import { writePeriod } from "./document.ts";
import { type AccountBooks, findNotification } from "./period.ts";

test.each([
  [0, "DBIT"],
  [2, "CRDT"],
])("a cycle's net is one entry of account %i, which names the cycle", async (account, side) => {
  const chain = createSignedChain();
  settleFirstCycle(chain, 750);
  const [{ accounts }, block] = [chain.genesis, chain.range(2).blocks[0]!];
  const bookings = bookBlock({ accounts: [...accounts], dates: {} }, block)
    .filter(({ debit, credit }) => [debit, credit].includes(account))
    .map((booking) => ({ ...booking, number: 1 }));
  const books: AccountBooks = {
    account,
    calendar: { closed: [] },
    allDays: [],
    async *read() {
      yield { blocks: [{ ...block, closingBalance: undefined, bookings }], last: block.height };
    },
  };
  const directory = {
    name: "hub",
    chainDigest: "00000000",
    accounts: new Map(accounts.map(({ currency }, at) => [at, { currency, institution: at }])),
    institutions: new Map(accounts.map(({ institution }, at) => [at, { bic: institution }])),
  };
  let xml = "";
  const period = (await findNotification(books, 1))!;
  for await (const pieces of writePeriod([{ scope: { directory } as unknown as LookupScope, books, period }], true))
    xml += [...pieces].join("");
  expect(xml.match(/<Ntry>.*?<\/Ntry>/gs)).toEqual([
    expect.stringMatching(new RegExp(`>7\\.50</Amt><CdtDbtInd>${side}<.*>Netting cycle retail/1<`, "s")),
  ]);
});
