/** Opens keys from files and devices, and keeps the processes that use the devices. */
import { readFile } from "node:fs/promises";
import { createDevice, type Device } from "./device-process-client.ts";
import { type DeviceReference, isDeviceReference, type KeyReference, parseReference } from "./key-reference-parser.ts";
import { checkedSigner, type OpenedKey, seedSigner, withSecondKey } from "./signer.ts";

export interface Keyring {
  readonly open: (reference: KeyReference) => Promise<OpenedKey>;
  /** Opens a key from a command-line argument: a key file's path, or a reference that such a file could contain. */
  readonly openArgument: (text: string) => Promise<OpenedKey>;
  readonly close: () => void;
}

export function createKeyring(): Keyring {
  /** One process for each device, whose session all its keys share. */
  const devices = new Map<string, Device>();
  const deviceOf = (reference: DeviceReference) => {
    const name = JSON.stringify(reference);
    const device = devices.get(name) ?? createDevice(reference);
    devices.set(name, device);
    return device;
  };

  async function open(reference: KeyReference): Promise<OpenedKey> {
    const first = await openFirst(reference);
    if (first.kind === "failed" || !reference.secondSeed) return first;
    return { kind: "opened", signer: withSecondKey(first.signer, reference.secondSeed) };
  }

  async function openFirst(reference: KeyReference): Promise<OpenedKey> {
    if (reference.kind === "seed") return { kind: "opened", signer: seedSigner(reference.seed) };
    const { key } = reference;
    const device = deviceOf(reference.device);
    const found = await device.request({ kind: "find", key });
    if (found.kind === "failed") return found;
    const signer = checkedSigner(found.bytes, async (bytes) => {
      const answer = await device.request({ kind: "sign", key, bytes });
      return answer.kind === "failed" ? answer : { kind: "signed", signature: answer.bytes };
    });
    return { kind: "opened", signer };
  }

  return {
    open,
    async openArgument(text) {
      const content = isDeviceReference(text) ? text : await readFile(text, "utf8").catch(() => undefined);
      if (content === undefined) {
        const isKeyItself = parseReference(text).kind === "ok";
        return { kind: "failed", reason: isKeyItself ? "name the key's file, not the key" : `${text} cannot be read` };
      }
      const read = parseReference(content);
      if (read.kind === "ok") return open(read.reference);
      return { kind: "failed", reason: isDeviceReference(text) ? read.reason : `${text}: ${read.reason}` };
    },
    close() {
      for (const device of devices.values()) device.close();
    },
  };
}
