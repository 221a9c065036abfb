/**
 * The process that uses a device for another one (device-process-client.ts). It receives its tasks and the PIN from that process, so
 * that no command line or environment shows them.
 */

import { DeviceError } from "./device-error.ts";
import type { DeviceSession, Task, TaskResult } from "./device-process-client.ts";
import type { DeviceReference } from "./key-reference-parser.ts";

/** Each kind of device is imported only when used, with its libraries. */
const open = async (device: DeviceReference, pin: string): Promise<DeviceSession> =>
  device.kind === "pkcs11"
    ? (await import("./pkcs11-bindings.ts")).openToken(device, pin)
    : (await import("./kms.ts")).openKms(device.region);

let session: DeviceSession | undefined;

async function runTask(task: Task): Promise<TaskResult> {
  try {
    if (task.kind === "open") {
      session = await open(task.device, task.pin);
      return { kind: "done", bytes: new Uint8Array() };
    }
    if (!session) throw new DeviceError("session", "no device is open");
    const bytes = await (task.kind === "find" ? session.find(task.key) : session.sign(task.key, task.bytes));
    return { kind: "done", bytes };
  } catch (error) {
    if (!(error instanceof DeviceError)) throw error;
    return { kind: "failed", fault: error.fault, reason: error.message };
  }
}

process.on("message", async ({ id, task }: { readonly id: number; readonly task: Task }) => {
  const answer = await runTask(task);
  process.send?.({ id, answer });
});
// Ctrl-C in a terminal must not interrupt signing: this process ends with its parent instead.
process.on("SIGINT", () => {});
process.once("disconnect", () => process.exit());
