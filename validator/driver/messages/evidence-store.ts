/**
 * Keeps evidence on the volume, because all members may restart before a block has it. The log stores it as a private
 * payload that belongs to no message, so that pruning removes it.
 */
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import type { Store } from "../../storage/types.ts";
import type { DiskGuard } from "../disk-fault-guard.ts";

export interface EvidenceStore {
  /** Writes the transaction to the disk, unless there is one against the same BLS key. */
  save(offender: string, transaction: Uint8Array): void;
  /** Returns the transactions against these BLS keys. */
  loadAgainst(offenders: readonly string[]): Promise<readonly Uint8Array[]>;
}

const nameOf = (offender: string) => toHex(sha256(new TextEncoder().encode(`evidence against ${offender}`)));

export function createEvidenceStore(
  store: Pick<Store, "hasPrivate" | "privatePayload">,
  guard: Pick<DiskGuard, "persist" | "retry">,
): EvidenceStore {
  return {
    save(offender, content) {
      const message = nameOf(offender);
      if (!store.hasPrivate(message)) void guard.persist([{ kind: "private", message, content }]);
    },
    async loadAgainst(offenders) {
      const names = offenders.map(nameOf).filter(store.hasPrivate);
      const found = await Promise.all(names.map((name) => guard.retry(() => store.privatePayload(name))));
      return found.filter((bytes) => bytes !== undefined);
    },
  };
}
