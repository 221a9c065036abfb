/**
 * Protects the keys of an archive on a volume, where they lie beside the data. Each is wrapped under a key of the ring,
 * and the ring under the wrapping key. A rotation thus replaces one file, and cannot bring back a key that is being erased.
 */
import { createHmac, randomBytes } from "node:crypto";
import { createMutex } from "../../lib/async/mutex.ts";
import {
  unwrapSecret,
  type WrappingKey,
  type WrappingKeys,
  wrappedUnder,
  wrappingKeyOfSeed,
  wrappingOverhead,
  wrapSecret,
} from "../../lib/keys/wrapping.ts";
import type { WrappingKeysRead } from "../../lib/keys/wrapping-key-file.ts";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { bytesEqual, concat } from "../../protocol/codec/binary-reader-writer.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import type { Log } from "../../validator/rpc/monitoring/logging.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { ArchiveDamageError } from "./blobs.ts";

/** The object has a SHA-256, which tells damage from a wrong key, then the wrapped seeds, newest first. */
export const keyRingName = "key-ring";
/** Prefix of the keys of personal data. */
export const dataKeysFolder = "data-keys/";
/** Later rotations wrap the ring anew, but add no seed. */
export const maxSeeds = 1_024;
const seedBytes = 32;
const digestBytes = 32;
const maxRingBytes = digestBytes + wrappingOverhead + maxSeeds * seedBytes;

/**
 * Returns the seeds after a rotation to this key. Whoever has opened an earlier copy lacks the new seed, and so the keys
 * of later days. It is derived, so that two processes which rotate at once write the same ring.
 */
export function rotateSeeds(seeds: Uint8Array, { secret }: WrappingKey): Uint8Array {
  if (seeds.length >= maxSeeds * seedBytes) return seeds;
  return concat(createHmac("sha256", secret).update("validator-swarm/v1/archive-seed").update(seeds).digest(), seeds);
}

function encodeRing(key: WrappingKey, seeds: Uint8Array): Uint8Array {
  const wrapped = wrapSecret(key, keyRingName, seeds);
  return concat(sha256(wrapped), wrapped);
}

function keysOfSeeds(seeds: Uint8Array): WrappingKeys {
  const keyAt = (at: number) => wrappingKeyOfSeed(seeds.subarray(at * seedBytes, (at + 1) * seedBytes));
  return [keyAt(0), ...Array.from({ length: seeds.length / seedBytes - 1 }, (_, at) => keyAt(at + 1))];
}

export class KeyRing {
  /** Id of the wrapping key under which the ring was last seen, even if it did not open; "" if that is unknown. */
  wrappingKeyId = "";
  private readonly store: ObjectStore;
  private readonly readWrappingKeys: () => Promise<WrappingKeysRead>;
  private readonly log: Log;
  private readonly refreshes = createMutex();
  private seeds: Uint8Array | undefined;
  private logged = "";

  constructor(store: ObjectStore, readWrappingKeys: () => Promise<WrappingKeysRead>, log: Log) {
    this.store = store;
    this.readWrappingKeys = readWrappingKeys;
    this.log = log;
  }

  /** Returns the ring's keys, newest first. Rejects like `refresh`. */
  async keys(): Promise<WrappingKeys> {
    if (!this.seeds) await this.refresh();
    return keysOfSeeds(this.seeds!);
  }

  /**
   * Reads the wrapping key anew, and wraps the ring under it. A ring that is open stays so. Otherwise rejects with
   * `StoreError` if the key is missing, wrong or unreachable, and with `ArchiveDamageError` if the ring is lost.
   */
  async refresh(): Promise<void> {
    const reason = await this.refreshes(() => this.follow());
    if (reason !== "" && reason !== this.logged) this.log("wrapping-key-unusable", { reason });
    this.logged = reason;
    if (!this.seeds) throw new StoreError(`${this.store.name} is locked: ${reason}`);
  }

  /** Returns what is wrong with the wrapping key; "" if nothing is. */
  private async follow(): Promise<string> {
    const read = await this.readWrappingKeys();
    if (read.kind === "failed") return read.reason;
    const [key] = read.keys;
    const wrapped = (await this.readWrapped()) ?? (await this.replaceMissing(key));
    const before = this.wrappingKeyId;
    this.wrappingKeyId = wrappedUnder(wrapped);
    const seeds = unwrapSecret(read.keys, keyRingName, wrapped);
    if (!seeds) {
      const held = read.keys.map(({ id }) => id).join(" and ");
      const lack = `${keyRingName} needs the wrapping key ${this.wrappingKeyId}, but this process has ${held}`;
      return [lack, read.problem].filter(Boolean).join("; ");
    }
    this.seeds = seeds;
    if (this.wrappingKeyId !== key.id) {
      const rotated = rotateSeeds(seeds, key);
      try {
        await this.store.put(keyRingName, encodeRing(key, rotated));
      } catch (error) {
        // A full volume delays a rotation, but no lookup.
        if (error instanceof StoreError) return `${keyRingName} cannot be wrapped anew: ${error.message}`;
        throw error;
      }
      this.seeds = rotated;
      this.wrappingKeyId = key.id;
    }
    if (before !== key.id) this.log("volume-keys-wrapped", { keyId: key.id });
    return read.problem;
  }

  /** Returns undefined if the ring is missing or damaged. */
  private async readWrapped(): Promise<Uint8Array | undefined> {
    const stored = (await this.store.get(keyRingName, maxRingBytes)) ?? new Uint8Array(0);
    const wrapped = stored.subarray(digestBytes);
    return bytesEqual(sha256(wrapped), stored.subarray(0, digestBytes)) ? wrapped : undefined;
  }

  /** Writes the ring back from memory, or begins one for a store that has no keys yet. */
  private async replaceMissing(key: WrappingKey): Promise<Uint8Array> {
    if (this.seeds) await this.store.put(keyRingName, encodeRing(key, this.seeds));
    else if (!(await this.hasDataKeys())) await this.store.create(keyRingName, encodeRing(key, randomBytes(seedBytes)));
    const wrapped = await this.readWrapped();
    if (!wrapped) throw new ArchiveDamageError(keyRingName, "is missing or was changed");
    return wrapped;
  }

  private async hasDataKeys(): Promise<boolean> {
    for await (const _ of this.store.list(dataKeysFolder)) return true;
    return false;
  }
}
