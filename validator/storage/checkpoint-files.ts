/** Checkpoint files. Each holds one whole state and is written beside the log and replaced atomically. */
import { crc32 } from "node:zlib";
import { encodeCertificate } from "../../protocol/codec/certificate.ts";
import { digest, type Height, height } from "../../protocol/consensus/types.ts";
import type { Disk, DiskFile } from "./disk-interface.ts";
import { placeSeed, replaceFile, withFile } from "./file-helpers.ts";
import { readBlock, readCertificate, writeBlock } from "./log/record-codec.ts";
import { StorageFaultError } from "./storage-errors.ts";
import type { Checkpoint } from "./types.ts";

const magic = Buffer.from("VSCHKPT1");
const headerBytes = 64;
const maxSections = 1 << 20;

/** A checkpoint with the manifest of the remembered ids as of its height. */
export interface StoredCheckpoint {
  readonly checkpoint: Checkpoint;
  readonly ids: Uint8Array;
}

export type CheckpointRead =
  /** `offsets`: where each part of the state is in the file. */
  | { readonly kind: "ok"; readonly stored: StoredCheckpoint & { readonly offsets: readonly number[] } }
  | { readonly kind: "damaged"; readonly offset: number };

export function checkpointPath(directory: string, at: Height): string {
  return `${directory}/${String(at).padStart(16, "0")}.checkpoint`;
}

/** Returns the heights of the checkpoints in the folder, ascending. */
export async function listCheckpoints(disk: Disk, directory: string): Promise<readonly Height[]> {
  const found: Height[] = [];
  for (const name of await disk.list(directory)) {
    const match = /^([0-9]{16})\.checkpoint$/.exec(name);
    if (match) found.push(height(Number(match[1])));
  }
  return found;
}

/** Writes the sections: id manifest, the proof's block and finalization (both empty if unknown), then the parts. */
export async function writeCheckpoint(
  disk: Disk,
  directory: string,
  { checkpoint, ids }: StoredCheckpoint,
): Promise<void> {
  const { proof } = checkpoint;
  const none = new Uint8Array(0);
  const sections = [
    ids,
    proof ? writeBlock(proof.block) : none,
    proof ? encodeCertificate(proof.finalization) : none,
    ...checkpoint.parts,
  ];
  const header = Buffer.alloc(headerBytes);
  magic.copy(header, 0);
  header.writeBigUInt64LE(BigInt(checkpoint.height), 8);
  Buffer.from(checkpoint.root, "hex").copy(header, 16);
  header.writeUInt32LE(sections.length, 48);
  header.writeUInt32LE(crc32(header.subarray(0, 60)), 60);
  const chunks: Uint8Array[] = [header];
  let offset = headerBytes;
  for (const section of sections) {
    const head = Buffer.alloc(8);
    head.writeUInt32LE(section.length, 0);
    head.writeUInt32LE(sectionChecksum(head, section, checkpoint.height, offset), 4);
    chunks.push(head, section);
    offset += head.length + section.length;
  }
  await replaceFile(disk, checkpointPath(directory, checkpoint.height), chunks);
}

export function readCheckpoint(disk: Disk, directory: string, at: Height): Promise<CheckpointRead> {
  return withFile(disk, checkpointPath(directory, at), async (file) => {
    const header = decodeHeader(await file.read(0, headerBytes), at);
    if (!header) return { kind: "damaged", offset: 0 };
    const sections: Uint8Array[] = [];
    const offsets: number[] = [];
    const size = await file.size();
    let offset = headerBytes;
    for (let i = 0; i < header.sections; i++) {
      const section = await readSection(file, at, size, offset);
      if (!section) return { kind: "damaged", offset };
      sections.push(section);
      offsets.push(offset);
      offset += 8 + section.length;
    }
    const [ids, blockBytes, certificateBytes, ...parts] = sections;
    const block = blockBytes!.length > 0 ? readBlock(blockBytes!) : undefined;
    const finalization = certificateBytes!.length > 0 ? readCertificate(certificateBytes!) : undefined;
    const checkpoint: Checkpoint = {
      height: at,
      root: header.root,
      proof: block && finalization ? { block, finalization } : undefined,
      parts,
    };
    return { kind: "ok", stored: { checkpoint, ids: ids!, offsets: offsets.slice(3) } };
  });
}

/** Reads the part of the state at this offset; undefined if it is damaged. */
export function readPart(disk: Disk, directory: string, at: Height, offset: number): Promise<Uint8Array | undefined> {
  return withFile(disk, checkpointPath(directory, at), async (file) =>
    readSection(file, at, await file.size(), offset),
  );
}

/** Reads one section after the other, and yields its size. Rejects with `StorageFaultError` if one is damaged. */
export async function* verifyCheckpoint(file: DiskFile, at: Height): AsyncGenerator<number> {
  const header = decodeHeader(await file.read(0, headerBytes), at);
  if (!header) throw corruptCheckpoint(file.path, 0);
  const size = await file.size();
  for (let i = 0, offset = headerBytes; i < header.sections; i++) {
    const section = await readSection(file, at, size, offset);
    if (!section) throw corruptCheckpoint(file.path, offset);
    offset += 8 + section.length;
    yield section.length;
  }
}

export const corruptCheckpoint = (path: string, offset: number): StorageFaultError =>
  new StorageFaultError({ kind: "corrupt", path, offset, message: "the checkpoint does not match its checksums" });

/** Returns undefined if the header is damaged, or that of another height. */
function decodeHeader(bytes: Uint8Array, at: Height) {
  const header = Buffer.from(bytes);
  const good = header.length === headerBytes && header.subarray(0, 8).equals(magic);
  if (!good || crc32(header.subarray(0, 60)) !== header.readUInt32LE(60)) return undefined;
  const sections = header.readUInt32LE(48);
  if (header.readBigUInt64LE(8) !== BigInt(at) || sections < 3 || sections > maxSections) return undefined;
  return { root: digest(header.toString("hex", 16, 48)), sections };
}

const sectionChecksum = (head: Buffer, section: Uint8Array, at: Height, offset: number): number =>
  crc32(section, crc32(head.subarray(0, 4), placeSeed(at, offset)));

async function readSection(file: DiskFile, at: Height, size: number, offset: number): Promise<Uint8Array | undefined> {
  const head = Buffer.from(await file.read(offset, 8));
  if (head.length < 8 || offset + 8 + head.readUInt32LE(0) > size) return undefined;
  const section = await file.read(offset + 8, head.readUInt32LE(0));
  return sectionChecksum(head, section, at, offset) === head.readUInt32LE(4) ? section : undefined;
}
