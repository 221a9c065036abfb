/** A cycle with fixed payments, for tests and benchmarks of the prover. */
import { netCycle } from "../../protocol/netting/journal.ts";
import { compress } from "../../protocol/netting/poseidon2.ts";

export function sampleCycle(payments: number, members = 16) {
  const from = Array.from({ length: members }, (_, member) => compress(1n, BigInt(member)));
  const entries = Array.from({ length: payments }, (_, slot) => ({
    debtor: slot % members,
    creditor: (slot + 1) % members,
    amount: 1_000 + ((7_919 * slot * slot) % 9_000_000),
    commitment: compress(2n, BigInt(slot)) >> 64n,
  }));
  const { root, heads, nets } = netCycle(from, entries);
  const limits = { paymentLimit: 10n ** 7n, cycleLimit: 10n ** 10n };
  const positions = from.map((head, member) => ({ from: head, to: heads[member]!, net: nets[member]!, ...limits }));
  return { statement: { root, positions }, entries };
}
