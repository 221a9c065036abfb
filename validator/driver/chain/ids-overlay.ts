/** Remembered ids for a fork of the ledger, which must not change the chain's. */
import { createMemoryIds } from "../../../protocol/ledger/state/remembered-ids/in-memory.ts";
import type { RememberedIds } from "../../../protocol/ledger/state/remembered-ids/store.ts";

/** Returns the chain's remembered ids up to a height, with those that the fork adds. The chain's keep growing. */
export function createIdsOverlay(ids: RememberedIds, upTo: number): RememberedIds {
  const own = createMemoryIds();
  let forgotten = 0;
  const before: RememberedIds["find"] = (...id) => {
    const found = ids.find(...id);
    return found && found.height <= upTo && found.height > forgotten ? found : undefined;
  };
  return {
    add(kind, institution, source, offset, ...location) {
      if (before(kind, institution, source, offset)) return false;
      return own.add(kind, institution, source, offset, ...location);
    },
    find: (...id) => own.find(...id) ?? before(...id),
    forget(upToHeight) {
      forgotten = upToHeight;
    },
  };
}
