/** The blocks that the figure `groups` streams: bundles of single payments between random banks. */
import { createCipheriv } from "node:crypto";
import { viewOf } from "../../protocol/codec/binary-reader-writer.ts";
import { multipleInstitutions } from "../../protocol/codec/payment-message.ts";
import { entryOutcomeLength, outcomeOffset } from "../../protocol/ledger/payments/bundle-execution.ts";
import type { SettledBlock } from "../../validator/driver/service-interfaces.ts";
import { settledBlock } from "../../validator/rpc/testing/servers.ts";

export const banks = 100;
export const groups = 10;
export const bics = Array.from({ length: banks }, (_, bank) => `BANKDEFF${String(bank).padStart(3, "0")}`);
export const bicsOfGroup = (group: number) => bics.filter((_, bank) => bank % groups === group);

const perBundle = 250;

/** Returns the same block in every process. */
export function blockAt(height: number, payments: number): SettledBlock {
  const random = createCipheriv(
    "aes-128-ctr",
    Buffer.alloc(16),
    Buffer.from(height.toString(16).padStart(16, "0").padEnd(32, "0"), "hex"),
  );
  const messages = Array.from({ length: Math.ceil(payments / perBundle) }, (_, at) => {
    const count = Math.min(perBundle, payments - at * perBundle);
    const entries = new Uint8Array(random.update(new Uint8Array(entryOutcomeLength * count)));
    const view = viewOf(entries);
    for (let start = 0; start < entries.length; start += entryOutcomeLength) {
      const sender = view.getUint32(start, true) % banks;
      const receiver = (sender + 1 + (view.getUint32(start + outcomeOffset.credited, true) % (banks - 1))) % banks;
      view.setUint32(start, sender, true);
      view.setUint32(start + outcomeOffset.credited, receiver, true);
    }
    const names = { messageIdHash: entries.subarray(8, 40), messageHash: entries.subarray(8, 40) };
    const results = { payments: count, settled: count, codes: new Uint8Array(count), creditors: [] };
    return { institution: multipleInstitutions, ...names, ...results, entries };
  });
  return { ...settledBlock(height), messages };
}
