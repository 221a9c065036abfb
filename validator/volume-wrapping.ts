/** Keeps the volume's keys wrapped under the configured key, and follows its rotation without a restart. */
import { sleep } from "../lib/async/sleep.ts";
import type { WrappingKeys } from "../lib/keys/wrapping.ts";
import { createWrappingKeyReader } from "../lib/keys/wrapping-key-file.ts";
import { ExitError } from "../lib/service/exit.ts";
import { exitCodes, type ValidatorConfig } from "./config.ts";
import type { Log } from "./rpc/monitoring/logging.ts";
import type { Disk } from "./storage/disk-interface.ts";
import { rewrapKeyFiles } from "./storage/key-files.ts";

export interface VolumeWrapping {
  /** Returns the last keys that opened the volume. */
  readonly keys: () => WrappingKeys;
  /** Returns the id of the key that was last seen to wrap all key files; "" if none was. */
  readonly keyId: () => string;
  /** Follows the key file until the signal aborts. Rejects only for a bug. */
  readonly follow: (signal: AbortSignal) => Promise<void>;
}

const checkIntervalMs = 5_000;

/** Logs that the volume cannot be opened now, and returns the exit that says so. */
export function reportLocked(log: Log, reason: string): ExitError {
  log("wrapping-key-unusable", { reason });
  return new ExitError(exitCodes.locked, reason);
}

/** Throws an `ExitError` if the wrapping key is missing, wrong or unreachable. The volume is then unchanged. */
export async function openVolumeWrapping(
  disk: Disk,
  { dataDir, wrappingKeyFile }: Pick<ValidatorConfig, "dataDir" | "wrappingKeyFile">,
  log: Log,
): Promise<VolumeWrapping> {
  if (wrappingKeyFile === undefined) log("volume-keys-unprotected", {});
  const readKeys = createWrappingKeyReader(wrappingKeyFile);
  let keys: WrappingKeys | undefined;
  let keyId = "";

  /** Returns what is wrong; "" if nothing is. */
  async function check(): Promise<string> {
    const read = await readKeys();
    if (read.kind === "failed") return read.reason;
    const result = await rewrapKeyFiles(disk, dataDir, read.keys);
    if (result.kind === "fault" && result.fault.kind === "locked")
      return [result.fault.message, read.problem].filter(Boolean).join("; ");
    // A full disk delays a rotation, but no start.
    keys = read.keys;
    if (result.kind === "fault") return `${result.fault.path} cannot be wrapped anew: ${result.fault.message}`;
    if (keyId !== keys[0].id) log("volume-keys-wrapped", { keyId: keys[0].id });
    keyId = keys[0].id;
    return read.problem;
  }

  const problem = await check();
  if (!keys) throw reportLocked(log, problem);
  return {
    keys: () => keys!,
    keyId: () => keyId,
    async follow(signal) {
      let logged = "";
      for (await sleep(checkIntervalMs, signal); !signal.aborted; await sleep(checkIntervalMs, signal)) {
        const reason = await check();
        if (reason !== "" && reason !== logged) log("wrapping-key-unusable", { reason });
        logged = reason;
      }
    },
  };
}
