/** Keeps the first keys of trails without an auditor wrapped under the current wrapping key. */

import { type WrappingKeys, wrappedUnder } from "../../../lib/keys/wrapping.ts";
import { unwrapFirstKey, wrapFirstKey } from "../../../protocol/audit/trail/wrapped-first-key.ts";
import type { Disk } from "../disk-interface.ts";
import { readFile, replaceFile } from "../file-helpers.ts";
import { listTrails, secretFileMode } from "./files.ts";

/** One that does not open is left as it is, because the validator does not need it. Rejects with the disk's error. */
export async function rewrapFirstKeys(disk: Disk, directory: string, keys: WrappingKeys): Promise<void> {
  for (const trail of await listTrails(disk, directory)) {
    const path = `${directory}/${trail}/first.key`;
    const wrapped = await readFile(disk, path);
    if (!wrapped || wrappedUnder(wrapped) === keys[0].id) continue;
    const firstKey = unwrapFirstKey(keys, wrapped);
    if (firstKey) await replaceFile(disk, path, [wrapFirstKey(keys[0], firstKey)], secretFileMode);
  }
}
