/**
 * The disk port. `storage/` accesses files only through it, so the simulator can run the shipped storage on a disk that
 * loses its page cache, tears writes, flips bytes and fills up. Failures are thrown as `DiskError`s.
 */
export interface Disk {
  /**
   * Opens a file for reading and appending. `create` creates the file and its folders; `exclusive` fails if it exists.
   * `mode`: permissions of a new file, 0640 if absent. `durable`: every append is followed by a sync, so that the disk
   * can do both in one system call.
   */
  open(
    path: string,
    options: {
      readonly create: boolean;
      readonly exclusive?: boolean;
      readonly mode?: number;
      readonly durable?: boolean;
    },
  ): Promise<DiskFile>;
  exists(path: string): Promise<boolean>;
  /** Returns the names in a folder, sorted; empty if the folder does not exist. */
  list(path: string): Promise<readonly string[]>;
  /** Replaces `to` atomically. Durable after `syncDirectory`. */
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  makeDirectory(path: string): Promise<void>;
  removeDirectory(path: string): Promise<void>;
  syncDirectory(path: string): Promise<void>;
  /** Returns the bytes free for this process. Storage stops before they run out. */
  free(): Promise<number>;
}

export interface DiskFile {
  readonly path: string;
  size(): Promise<number>;
  /** Appends all chunks in order, if possible in one system call. */
  append(chunks: readonly Uint8Array[]): Promise<void>;
  /** Like fdatasync: once it resolves, everything appended before the call survives a power cut. */
  sync(): Promise<void>;
  /** Returns fewer bytes if the file ends first. */
  read(offset: number, length: number): Promise<Uint8Array>;
  /** Reads synchronously, because lookups during execution may not yield. Returns the bytes read into `into`. */
  readSync(offset: number, into: Uint8Array): number;
  truncate(length: number): Promise<void>;
  /** Returns whether the path still names this file (device and inode): false after it was removed or replaced. */
  inPlace(): boolean;
  close(): Promise<void>;
}

export type DiskErrorKind = "no-space" | "input-output" | "not-found" | "other";

export class DiskError extends Error {
  readonly kind: DiskErrorKind;
  readonly path: string;
  constructor(kind: DiskErrorKind, path: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = "DiskError";
    this.kind = kind;
    this.path = path;
  }
}

/** Content of a checkpoint that is read part by part, because it may be larger than the memory. */
export interface PartReader {
  readonly parts: number;
  part(index: number): Promise<Uint8Array>;
}
