import { expect, test } from "vitest";
import { sealBlock } from "../../codec/block.ts";
import { unwrap } from "../../codec/testing/unwrap.ts";
import { epoch, height, seatIndex, view } from "../../consensus/types.ts";
import { openLedger } from "../block-execution.ts";
import { checkReferenceUnused, recordReference } from "../governance/banks/funding-references.ts";
import { decodeSnapshot } from "../snapshot-codec.ts";
import { createMemoryIds } from "../state/remembered-ids/in-memory.ts";
import { acceptingCrypto, batchOf, message, testChain, testGenesis } from "../testing/chain.ts";
import { createSignedChain, restorePoint } from "../testing/signed-chain.ts";
import { restoredState } from "./disaster-recovery.ts";

const hour = 3_600_000;

test("a restored chain remembers executed payments for a whole window after its start, however long the old one was down", () => {
  let forgotten = 0;
  const ids = {
    ...createMemoryIds(),
    forget(upTo: number) {
      forgotten = upTo;
    },
  };
  const old = testChain({}, { ids });
  for (let i = 0; i < 4_300; i++) old.execute([], {}, { minutes: 0.05 });
  const content = unwrap(decodeSnapshot(old.ledger.snapshot()));

  const began = old.blocks.at(-1)!.header.time + 72 * hour;
  const members = old.genesis.members.map((member, i) => ({
    ...member,
    blsKey: `${i}`.repeat(96),
    peerKey: `${i}`.repeat(64),
  }));
  const { genesis, chainId } = testGenesis({ time: began, members, institutions: [], accounts: [] });
  const first = restoredState(content, genesis, chainId);
  if (first.kind === "refused") throw new Error(first.reason);
  const ledger = openLedger({ genesis, chainId, ids, crypto: acceptingCrypto }, first.content);
  const { header } = old.blocks.at(-1)!;
  const execute = (time: number) => {
    const next = { epoch: epoch(0), view: view(1), height: height(ledger.executed.height + 1), proposer: seatIndex(0) };
    ledger.begin(
      sealBlock({ ...header, chainId, ...next, time }, { batches: [], governance: [], coverage: [] }, undefined),
    );
    ledger.end();
  };
  // The two blocks show the outage to the ledger, which forgets only what an earlier block's time proves to be old.
  execute(began + 1_000);
  execute(began + 119 * hour);
  expect([forgotten, ledger.forgotten]).toEqual([0, 0]);
  execute(began + 121 * hour);
  execute(began + 122 * hour);
  expect(forgotten).toBe(4_096);
});

test("a rejection for a later date, the use of shares and a booked reference outlast a restore", () => {
  const old = testChain({ defaultShare: { ids: 100_000 } });
  const payment = { id: 1, valueDate: 20260109 };
  old.execute([batchOf(message(old, "file", [{ ...payment, refused: true }]))]);
  const content = unwrap(decodeSnapshot(old.ledger.snapshot()));
  const state = recordReference(content.state, "T2-1", content.time);
  const [next] = restorePoint(old.ledger);
  const first = restoredState({ ...content, state }, next.genesis, next.chainId);
  if (first.kind === "refused") throw new Error(first.reason);
  const chain = createSignedChain(next, first.content);
  expect(chain.ledger().state).toMatchObject({ shares: state.shares, idCounts: state.idCounts });
  const funding = { kind: "fund", institution: "QSWADEFFXXX", currency: "EUR", amount: 1, reference: "T2-1" } as const;
  expect(checkReferenceUnused(chain.ledger().state, funding)).toContain("booked before");
  const scheduled = ["file", "new attempt"].map((id) => {
    chain.execute([message(chain, id, [payment])]);
    return unwrap(decodeSnapshot(chain.ledger().snapshot())).pending.length;
  });
  expect(scheduled).toEqual([0, 1]);
});
