/** Files security logs beside the audit trails, and so under their lock (docs/operations/security-log.md). */
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { sha256Hex } from "../../protocol/checkpoint/manifest.ts";
import { type ObjectStore, writeAndVerify } from "../stores/object-store.ts";

/**
 * Stores one batch of lines as an object that `zcat` reads. Its key has the archiver's time and the content's digest, so
 * no sender can replace an object, or file one under an earlier day. `from` names a group of gateways as its
 * certificate does, because the lines say whatever their sender likes. Rejects with `StoreError`.
 */
export async function fileSecurityLines(
  store: ObjectStore,
  from: "gateway" | `gateway-${string}` | "archiver",
  lines: string,
): Promise<void> {
  const bytes = await promisify(gzip)(lines);
  const [day, time] = new Date().toISOString().slice(0, 19).replaceAll(":", "").split("T");
  await writeAndVerify(store, `security-log/${day}/${time}-${from}-${sha256Hex(bytes).slice(0, 32)}.jsonl.gz`, bytes);
}
